package dev.lockstep.raft.runtime.turn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.SumMachine;
import dev.lockstep.raft.runtime.proposal.Proposal;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.replica.SteppedHosts;
import dev.lockstep.raft.spi.RaftListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The working sets of real replicas on busy loops. */
@Tag("slow")
class WorkingSetTest {
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(5)).build();

    private final SteppedHosts hosts = new SteppedHosts(OPTIONS, new RaftListener() {});
    private final List<Replica> replicas = new ArrayList<>();

    @BeforeEach
    void writeInManyGroups() {
        for (int i = 0; i < 2 * DueTurns.MANY_GROUPS; i++) {
            replicas.addAll(hosts.open("g" + i, SumMachine::new));
        }
        for (int round = 0; round < 3; round++) {
            proposeOnLeaders();
        }
    }

    private void proposeOnLeaders() {
        for (Replica replica : replicas) {
            if (replica.leads()) {
                CompletableFuture<Payload> unused = hosts.handleOf(replica).propose(Payload.of(1));
            }
        }
        hosts.settle();
    }

    private Stream<Object> objects(boolean ofLeaders) {
        return replicas.stream()
                .filter(replica -> replica.leads() == ofLeaders)
                .flatMap(replica -> new WorkingSet(replica, ofLeaders).objects().stream());
    }

    private List<String> names(boolean ofLeaders) {
        return objects(ofLeaders).map(each -> each.getClass().getSimpleName()).distinct().toList();
    }

    @Test
    void everyNamedClassIsReached() {
        List<String> unreached = new ArrayList<>(WorkingSet.ALWAYS);
        unreached.removeAll(names(false));
        unreached.addAll(WorkingSet.LEADING);
        unreached.removeAll(names(true));

        assertThat(unreached).isEmpty();
    }

    @Test
    void setListsNoEntryOrPayloadAndNoOtherReplica() {
        hosts.isLost = envelope -> true;
        proposeOnLeaders();

        List<Object> all =
                Stream.concat(objects(true), objects(false))
                        .<Object>flatMap(
                                each -> each instanceof List<?> l ? l.stream() : Stream.of(each))
                        .toList();

        assertThat(all)
                .doesNotHaveAnyElementsOfTypes(
                        Entry.class, Payload.class, Proposal.class, Object[].class);
        assertThat(all.stream().filter(Replica.class::isInstance)).hasSameSizeAs(replicas);
    }

    @Test
    void quiescentReplicaKeepsNoSet() {
        assertThat(replicas).anyMatch(this::hasSet);

        hosts.runUntil(() -> replicas.stream().allMatch(each -> each.core().isQuiescent()));
        hosts.settle();

        assertThat(replicas).noneMatch(this::hasSet);
    }

    private boolean hasSet(Replica replica) {
        return hosts.handleOf(replica).context().turn().prefetch(0) > 0;
    }
}
