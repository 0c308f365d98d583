package dev.lockstep.raft.testkit.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.testkit.cluster.ClusterInternals;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.machines.Sum;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Restarts the nodes one at a time while a client keeps writing. */
@Isolated
class RollingRestartTest {
    private static final long ELECTION_MILLIS = RaftOptions.defaults().electionTimeout().toMillis();

    /** Counts commands and records the longest pause between them in log time. */
    private static final class Ledger extends Sum {
        private long lastMillis;
        private long longestPauseMillis;

        @Override
        public Payload apply(Command command) {
            if (lastMillis > 0) {
                longestPauseMillis =
                        Math.max(longestPauseMillis, command.timestampMillis() - lastMillis);
            }
            lastMillis = command.timestampMillis();
            return super.apply(command);
        }

        List<Long> view() {
            return List.of(sum(), longestPauseMillis);
        }
    }

    /**
     * Proposes sequentially through any running node, and retries each command until it succeeds: a
     * session's command takes effect once however often it is sent.
     */
    private static final class Client {
        private static final Duration PAUSE = Duration.ofMillis(10);

        private final RaftCluster cluster;
        private final ReplicatedGroup<Ledger> ledger;
        private final SessionId session;
        private final AtomicLong done = new AtomicLong();
        private volatile String avoided = "";
        private int tries;
        private volatile boolean stopping;
        private volatile boolean stopped;

        Client(RaftCluster cluster, ReplicatedGroup<Ledger> ledger) {
            this.cluster = cluster;
            this.ledger = ledger;
            RaftSession opened = ledger.onLeader().openSession().join();
            this.session = opened.id();
        }

        void next() {
            long sequence = done.get() + 1;
            List<String> running =
                    ClusterInternals.running(cluster).stream()
                            .filter(node -> !node.equals(avoided))
                            .toList();
            SessionCommand add = new SessionCommand(session, sequence, sequence, Payload.of(1));
            RaftGroup group;
            try {
                group = ledger.on(running.get(tries++ % running.size()));
            } catch (IllegalStateException e) {
                cluster.later(PAUSE, this::next); // that host has just stopped or started
                return;
            }
            CompletableFuture<?> unused =
                    group.proposeOnce(add).whenComplete((sum, why) -> answered(sum, why));
        }

        private void answered(@Nullable Payload sum, @Nullable Throwable why) {
            if (why == null && sum != null) {
                assertThat(sum.asLong()).isEqualTo(done.incrementAndGet());
            }
            if (stopping) {
                stopped = true;
            } else {
                cluster.later(PAUSE, this::next);
            }
        }

        void awaitProgress() {
            long before = done.get();
            cluster.waitUntil("the client gets on", () -> done.get() >= before + 10);
        }

        long stop() {
            stopping = true;
            cluster.waitUntil("the client has ended", () -> stopped);
            return done.get();
        }
    }

    private static void restartEach(RaftCluster cluster, long longestPauseMillis) {
        ReplicatedGroup<Ledger> ledger = cluster.open("ledger", Ledger::new);
        Client client = new Client(cluster, ledger);
        client.next();
        for (String node : cluster.nodes()) {
            client.awaitProgress();
            cluster.stop(node);
            client.awaitProgress();
            cluster.start(node);
            cluster.waitUntil(node + " is ready", () -> cluster.host(node).health().isReady());
        }
        client.awaitProgress();
        long done = client.stop();
        ledger.assertSameState(Ledger::view);
        ledger.assertSameState(
                machine -> {
                    assertThat(machine.sum()).as("each command once").isEqualTo(done);
                    assertThat(machine.longestPauseMillis)
                            .as("ms without a write")
                            .isLessThan(longestPauseMillis);
                    return done;
                });
    }

    @Nested
    @RaftClusterTest(simulated = true)
    class Simulated {
        @RepeatedTest(5)
        void writesApplyExactlyOnceWithoutWaitingForAnElection(RaftCluster cluster) {
            restartEach(cluster, ELECTION_MILLIS / 2);
        }

        /** Shows that the other tests would detect a pause. */
        @Test
        void unresponsiveLeaderPausesWritesForAnElectionTimeout(RaftCluster cluster) {
            ReplicatedGroup<Ledger> ledger = cluster.open("ledger", Ledger::new);
            Client client = new Client(cluster, ledger);
            client.next();
            client.awaitProgress();
            String silent = ledger.leader();
            client.avoided = silent;
            cluster.isolate(silent);
            client.awaitProgress();
            cluster.heal();
            long done = client.stop();
            ledger.assertSameState(Ledger::view);
            ledger.assertSameState(
                    machine -> {
                        assertThat(machine.sum()).isEqualTo(done);
                        assertThat(machine.longestPauseMillis).isGreaterThan(ELECTION_MILLIS / 2);
                        return done;
                    });
        }
    }

    /** On a busy machine threads wait, too. */
    @Test
    @Tag("slow")
    void writesApplyExactlyOnceWithAShortPauseOnRealThreads() {
        try (RaftCluster cluster = RaftCluster.real(3)) {
            restartEach(cluster, 5 * ELECTION_MILLIS);
        }
    }
}
