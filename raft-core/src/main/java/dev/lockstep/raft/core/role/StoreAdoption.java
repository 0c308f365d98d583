package dev.lockstep.raft.core.role;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;

/**
 * Makes the existing data of a store the state at index 1. The sole voter of the bootstrap record
 * commits a no-op, takes a snapshot and compacts the entry before it completes bootstrap. No log of
 * the group is then complete, so no peer, rebuild or tool can derive a state without that data.
 *
 * <p>Each step follows from the stored log, so a restart continues where a crash interrupted it.
 */
final class StoreAdoption {
    private final RaftState state;
    private final RoleManager roles;
    private boolean hasRequestedSnapshot;

    StoreAdoption(RaftState state, RoleManager roles) {
        this.state = state;
        this.roles = roles;
    }

    /** Returns whether this replica has yet to finish adopting its store. */
    boolean isPending() {
        Founding held = state.bootstrap.held();
        if (held == null
                || !held.initial().voters().equals(List.of(state.env.self()))
                || state.log.base().index() > 0
                || state.log.lastIndex() > 1) { // a restored log has at least two entries
            return false;
        }
        return state.log.lastIndex() == 1
                || !held.initial().learners().isEmpty()
                || state.bootstrap.store().mayHaveData();
    }

    /** Takes the next step of a pending adoption. */
    void advance() {
        if (state.commits.committed() == 0) {
            commitFirstEntry();
        }
        state.log.commands().markSeen(); // an empty history must not outvote this one
        if (!hasRequestedSnapshot && state.commits.applied() > 0) {
            hasRequestedSnapshot = true;
            state.snapshotTaker.requestWithoutTail();
            if (!state.bootstrap.store().hasData()) {
                // The store may well be empty. Its directory then stays usable without it.
                state.snapshotTaker.requestFull();
            }
        }
    }

    /** Repeats a snapshot that may have failed, by reference. */
    void retry() {
        if (hasRequestedSnapshot && isPending()) {
            state.snapshotTaker.requestWithoutTail();
        }
    }

    private void commitFirstEntry() {
        if (!state.bootstrap.store().mayHaveData()) {
            roles.halt(
                    new Fault(
                            Fault.Code.FOUNDING_MISMATCH,
                            state.env.self()
                                    + " began to bootstrap its group from existing data, but its"
                                    + " store is now empty. Nothing was served. Open the group"
                                    + " with the original store."));
            return;
        }
        if (state.terms.current() == 0) {
            roles.startTerm(1);
            roles.announceRole();
        }
        if (state.log.lastIndex() == 0) {
            state.log.append(new Entry(1, 1, EntryKind.NO_OP, 0, Payload.EMPTY));
        }
        state.commits.commitTo(1); // a durable state machine applies it only after the sync
    }

    /** Returns whether a group with this record starts without the replica's existing data. */
    static boolean ignoresStoreOf(ReplicaId self, Founding founding) {
        return !founding.initial().contains(self) || founding.initial().voters().size() > 1;
    }

    static Fault ignored(ReplicaId self) {
        return new Fault(
                Fault.Code.FOUNDING_MISMATCH,
                self
                        + " has a store with existing data, but its group was bootstrapped without"
                        + " that data. The store is unchanged. To join the group, open it with an"
                        + " empty store. To keep the data, bootstrap a new group with this node"
                        + " as an initial voter.");
    }
}
