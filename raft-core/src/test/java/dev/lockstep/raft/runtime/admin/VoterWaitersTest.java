package dev.lockstep.raft.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Checks, among other things, that {@code awaitVoter} waits for a committed configuration. */
class VoterWaitersTest {
    private static final ReplicaId FIRST = new ReplicaId(NodeId.of("n1"), new UUID(0, 1));
    private static final ReplicaId SECOND = new ReplicaId(NodeId.of("n2"), new UUID(0, 2));
    private static final Membership BOTH = Membership.ofVoters(List.of(FIRST, SECOND));

    private final VoterWaiters waiters = new VoterWaiters();

    private CompletableFuture<Configuration> await(long fromIndex, Configuration now) {
        Waiter<Configuration> waiter = new Waiter<>(Runnable::run);
        waiters.add(SECOND.node(), fromIndex, voter -> true, now, waiter);
        return waiter.future();
    }

    @Test
    void waitCompletesOnceTheFinalConfigurationWithTheVoterIsCommitted() {
        Membership learning =
                new Membership(List.of(FIRST), List.of(), List.of(SECOND), List.of(SECOND));
        CompletableFuture<Configuration> voter = await(0, new Configuration(3, learning, true));
        waiters.configurationChanged(
                new Configuration(
                        4, new Membership(BOTH.voters(), List.of(FIRST), List.of()), true));
        waiters.configurationChanged(new Configuration(5, BOTH, false));
        assertThat(voter).isNotDone();
        Configuration last = new Configuration(5, BOTH, true);
        waiters.configurationChanged(last);
        assertThat(voter).isCompletedWithValue(last);
        assertThat(await(0, last)).isCompletedWithValue(last);
    }

    /** The replica knows that its node is being replaced, but does not have the entry yet. */
    @Test
    void oldIncarnationDoesNotCountAsItsReplacement() {
        CompletableFuture<Configuration> voter = await(7, new Configuration(5, BOTH, true));
        assertThat(voter).isNotDone();
        waiters.configurationChanged(new Configuration(8, BOTH, true));
        assertThat(voter).isCompleted();
    }

    @Test
    void closingTheReplicaFailsTheWaitPermanently() {
        CompletableFuture<Configuration> voter = await(7, new Configuration(5, BOTH, true));
        waiters.failAll(new NotDone(NotDone.Reason.CLOSED, "closed"));
        waiters.configurationChanged(new Configuration(8, BOTH, true));
        assertThat(voter).isCompletedExceptionally();
    }
}
