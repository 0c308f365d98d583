package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restarts a real host whose replay or restore outlasts the stall timeout. */
@Tag("slow")
class ReplayStallTest {
    private static final int STEPS = 250;

    private final CompletableFuture<String> stall = new CompletableFuture<>();
    private volatile boolean restarted;
    private volatile boolean blocks;

    private final class Machine implements StateMachine {
        private int steps;

        private void step() {
            if (restarted) {
                LockSupport.parkNanos(10_000_000); // the cost of the work
                if (++steps == STEPS - 10 && blocks) {
                    stall.completeOnTimeout("not reported", 20, TimeUnit.SECONDS).join();
                }
            }
        }

        @Override
        public Payload apply(Command command) {
            step();
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> out.write(new byte[STEPS * 8192]);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            for (int i = 0; i < STEPS; i++) {
                in.readFully(new byte[8192]);
                step();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void loopIsReportedOnlyOnceItStopsAdvancing(boolean restores, boolean blocks) {
        this.blocks = blocks;
        RaftListener listener =
                new RaftListener() {
                    @Override
                    public void loopStalled(String loop, Duration time, String stack) {
                        if (restarted && loop.startsWith("apply")) {
                            stall.complete(stack);
                        }
                    }
                };
        try (RaftCluster cluster = RaftCluster.real(1).listener(node -> listener)) {
            ReplicatedGroup<Machine> group = cluster.open("g", Machine::new);
            IntStream.range(0, STEPS)
                    .mapToObj(each -> group.onLeader().propose(Payload.EMPTY))
                    .toList()
                    .forEach(cluster::join);
            if (restores) {
                cluster.join(group.onLeader().snapshot());
            }
            cluster.stop("n1");
            restarted = true;
            cluster.start("n1");
            cluster.join(group.on("n1").awaitReady());

            if (blocks) {
                assertThat(stall.getNow("")).contains("CompletableFuture.join");
            } else {
                assertThat(stall).isNotDone();
            }
        }
    }
}
