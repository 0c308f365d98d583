package dev.lockstep.raft.core.role;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.InitialStore;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Compares the stores of a group's initial voters, and chooses the one that the group adopts. */
final class FounderStores {
    private final List<ReplicaId> voters;
    private final Function<ReplicaId, InitialStore> stores;

    /** The voters whose data the others may lack. */
    private final List<ReplicaId> filled;

    FounderStores(List<ReplicaId> voters, Function<ReplicaId, InitialStore> stores) {
        this.voters = voters;
        this.stores = stores;
        List<ReplicaId> reported = voters.stream().filter(v -> stores.apply(v).hasData()).toList();
        boolean hashesDiffer = hashes(voters).stream().filter(OptionalLong::isPresent).count() > 1;
        filled =
                reported.isEmpty() && hashesDiffer
                        ? voters.stream().filter(v -> stores.apply(v).mayHaveData()).toList()
                        : reported;
    }

    private List<OptionalLong> hashes(List<ReplicaId> replicas) {
        return replicas.stream().map(v -> stores.apply(v).hash()).distinct().toList();
    }

    /** Returns a fault if adopting one store could destroy different data in another. */
    @Nullable Fault conflict() {
        List<OptionalLong> hashes = hashes(filled);
        if (filled.size() <= 1 || (hashes.size() == 1 && hashes.get(0).orElse(0) != 0)) {
            return null;
        }
        return new Fault(
                Fault.Code.FOUNDING_MISMATCH,
                "the stores of the initial voters "
                        + filled.stream().map(ReplicaId::node).toList()
                        + " may hold different data: their state hashes differ or are missing."
                        + " The group was not created, and no store was changed. Keep the data"
                        + " on one node, give the others empty stores, let"
                        + " DurableStateMachine.hasExistingData report it, and restart all of them.");
    }

    /** Returns the record's membership, in which only the adopted store's replica can lead. */
    Membership membership() {
        if (filled.isEmpty()) {
            return Membership.ofVoters(voters);
        }
        ReplicaId source = filled.get(0);
        return new Membership(
                List.of(source),
                List.of(),
                voters.stream().filter(v -> !v.equals(source)).toList());
    }
}
