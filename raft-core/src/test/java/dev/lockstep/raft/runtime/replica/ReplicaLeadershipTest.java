package dev.lockstep.raft.runtime.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.node.SumMachine;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.session.SessionChanges;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** What a leader does while it is quiescent, and what remains when it has closed. */
@Isolated
class ReplicaLeadershipTest {
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(20);

    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .sleepAfter(Duration.ofSeconds(2))
                    .sessionTimeout(SESSION_TIMEOUT)
                    .build();

    private final SteppedHosts hosts =
            new SteppedHosts(host -> host.options(OPTIONS).autopilot(AutopilotOptions.defaults()));

    @Test
    void autopilotCostsAQuiescentLeaderNoTurn() {
        Replica leader = hosts.open("sum", SumMachine::new).get(0);
        hosts.runUntil(leader.core()::isQuiescent);
        pass(Duration.ofSeconds(5));
        leader.context().view().noLeaderCause("a turn would replace this");

        pass(Duration.ofSeconds(10));

        assertThat(leader.context().view().noLeaderCause()).isNotNull();
    }

    @Test
    void quiescentLeaderExpiresAnIdleSession() {
        Replica leader = hosts.open("sum", SumMachine::new).get(0);
        GroupHandle handle = hosts.handleOf(leader);
        SessionChange open = new SessionChange.Open(1, 10, 10, SESSION_TIMEOUT.toMillis());
        SessionId session =
                hosts.get(
                        SessionChanges.propose(
                                handle, open, index -> new SessionId(index.asLong(), 1)));
        long openedNanos = hosts.nanoTime();
        hosts.runUntil(leader.core()::isQuiescent);

        hosts.runUntil(() -> handle.view().sessionUse().usedBytes() == 0);

        assertThat(Duration.ofNanos(hosts.nanoTime() - openedNanos))
                .isBetween(SESSION_TIMEOUT, SESSION_TIMEOUT.plusSeconds(1));
        assertThat(hosts.get(SessionChanges.ended(handle, List.of(session))))
                .containsExactly(session);
    }

    @Test
    void proposalRefusedByAClosingLeaderGoesToItsSuccessorAtOnce() {
        List<Replica> replicas = hosts.open("sum", SumMachine::new);
        long closedNanos = hosts.nanoTime();

        hosts.handleOf(replicas.get(0)).close();
        CompletableFuture<Payload> sum = hosts.handleOf(replicas.get(1)).propose(Payload.of(1));

        assertThat(hosts.get(sum)).isEqualTo(Payload.of(1));
        assertThat(hosts.nanoTime()).isEqualTo(closedNanos);
    }

    @Test
    void handleDoesNotKeepAClosedLeaderReachable() {
        WeakReference<Replica> leader =
                new WeakReference<>(hosts.open("sum", SumMachine::new).get(0));
        GroupHandle handle = hosts.handleOf(leader.get());

        handle.close();
        hosts.get(handle.stopped());
        pass(Duration.ofSeconds(30)); // for the timers that are never cancelled

        for (int i = 0; i < 5 && !leader.refersTo(null); i++) {
            System.gc();
        }
        assertThat(leader.refersTo(null)).isTrue();
        assertThat(handle.lifecycle().isStopped()).isTrue();
    }

    private void pass(Duration time) {
        long untilNanos = hosts.nanoTime() + time.toNanos();
        hosts.runUntil(() -> hosts.nanoTime() >= untilNanos);
    }
}
