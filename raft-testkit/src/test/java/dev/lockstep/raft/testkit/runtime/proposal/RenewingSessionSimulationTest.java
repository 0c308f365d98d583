package dev.lockstep.raft.testkit.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.ForwardingGroupClient;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.RenewingSession;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("simulation")
class RenewingSessionSimulationTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    @AutoClose private RaftCluster cluster;
    private ReplicatedGroup<Numbers> group;
    private final List<Long> applied = new ArrayList<>();
    private final List<CompletableFuture<Payload>> calls = new ArrayList<>();
    private int sessions;

    /** Keeps its commands, and shows the longest sequence of any replica to the test. */
    private final class Numbers implements StateMachine {
        final List<Long> all = new ArrayList<>();

        @Override
        public Payload apply(Command command) {
            all.add(command.payload().asLong());
            if (all.size() > applied.size()) {
                applied.add(command.payload().asLong());
            }
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            List<Long> copy = List.copyOf(all);
            return out -> {
                out.writeInt(copy.size());
                for (long each : copy) {
                    out.writeLong(each);
                }
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            all.clear();
            for (int left = in.readInt(); left > 0; left--) {
                all.add(in.readLong());
            }
        }
    }

    private RenewingSession<Payload, Payload> start(long seed) {
        RaftOptions options =
                RaftOptions.defaults()
                        .with()
                        .sessionTimeout(Duration.ofSeconds(2))
                        .proposalTimeout(TIMEOUT)
                        .build();
        cluster = RaftCluster.simulated(3, seed).options(options);
        group = cluster.open("g", Numbers::new);
        return new ForwardingGroupClient(group.on("n1")) {
            @Override
            protected GroupClient wrap(GroupClient view) {
                return view;
            }

            @Override
            public CompletableFuture<RaftSession> openSession() {
                sessions++;
                return super.openSession();
            }
        }.renewingSession();
    }

    /** Other entries advance the log's time, by which a session expires. */
    private void pass(long millis) {
        var unused = group.on("n2").propose(Payload.of(-1L));
        cluster.pass(Duration.ofMillis(millis));
    }

    private void propose(RenewingSession<Payload, Payload> session) {
        CompletableFuture<Payload> call = session.propose(Payload.of((long) calls.size()));
        calls.add(call);
        cluster.later(TIMEOUT.plusMillis(100), () -> call.cancel(false));
    }

    private List<Long> ownApplied() {
        return applied.stream().filter(number -> number >= 0).toList();
    }

    @Test
    void firstCommandAfterAnExpiryIsApplied() {
        var session = start(1);
        session.propose(Payload.of(0L)).join();
        cluster.isolate("n1");
        for (int i = 0; i < 40; i++) {
            pass(250);
        }
        cluster.heal();

        assertThat(session.propose(Payload.of(1L)).join().asLong()).isOne();
        assertThat(ownApplied()).containsExactly(0L, 1L);
        assertThat(sessions).isEqualTo(2);
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("lockstep.seeds", 10));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void commandsAreAppliedAtMostOnceAndInOrder(long seed) {
        var session = start(seed);
        SplittableRandom random = new SplittableRandom(seed);
        for (int round = 0; round < 24; round++) {
            String node = "n" + (1 + random.nextInt(3));
            switch (round % 4) {
                case 0 -> cluster.isolate("n1");
                case 1 -> cluster.isolate(node);
                case 2 -> cluster.kill("n3");
                default -> {
                    var unused = group.on("n2").ensureLeader(NodeId.of(node));
                }
            }
            boolean isIdle = random.nextInt(4) == 0;
            int healed = random.nextInt(120);
            for (int step = 0; step < healed + 10; step++) {
                if (step == healed) {
                    cluster.heal();
                }
                for (int i = isIdle && step < healed ? 0 : random.nextInt(3); i > 0; i--) {
                    propose(session);
                }
                pass(random.nextInt(200));
            }
            if (round % 4 == 2) {
                cluster.start("n3");
            }
            propose(session); // in flight at the next fault
            cluster.pass(Duration.ofNanos(random.nextInt(3_000_000)));
        }
        cluster.pass(TIMEOUT.multipliedBy(2));

        List<Long> own = ownApplied();
        assertThat(own).doesNotHaveDuplicates();
        List<Long> succeeded = new ArrayList<>();
        for (int i = 0; i < calls.size(); i++) {
            assertThat(calls.get(i)).as("call %d at its deadline", i).isDone().isNotCancelled();
            Throwable cause = calls.get(i).handle((value, failure) -> failure).join();
            if (cause == null) {
                assertThat(calls.get(i).join().asLong()).isEqualTo(i);
                succeeded.add((long) i);
            } else if (cause instanceof NotDone notDone) {
                assertThat(own).as("%s", cause).doesNotContain((long) i);
                assertThat(notDone.reason()).isNotEqualTo(NotDone.Reason.SESSION_EXPIRED);
            }
        }
        assertThat(own).containsSubsequence(succeeded);
        assertThat(succeeded).hasSizeGreaterThan(calls.size() / 2);
        assertThat(sessions).isGreaterThan(3);
    }
}
