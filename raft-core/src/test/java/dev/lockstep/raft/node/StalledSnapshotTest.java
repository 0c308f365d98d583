package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.loop.ThreadLoop;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot that hangs at any step is a warning until it continues. */
@Tag("slow")
class StalledSnapshotTest {
    private static final long HASTE = 100;

    private final Hang hang = new Hang();
    private RaftHost host;

    /** Fires timers early. The checks of snapshots count their runs, and deadlines still hold. */
    private record HastyLoop(EventLoop loop) implements EventLoop {
        @Override
        public void execute(Runnable task) {
            loop.execute(task);
        }

        @Override
        public Cancellation at(long deadlineNanos, Runnable task) {
            long now = System.nanoTime();
            return loop.at(now + (deadlineNanos - now) / HASTE, task);
        }

        @Override
        public boolean inLoop() {
            return loop.inLoop();
        }

        @Override
        public void close() {
            loop.close();
        }
    }

    private class Store extends SumMachine implements DurableStateMachine {
        @Override
        public List<Note> open() {
            return List.of();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> notes) {}

        @Override
        public void sync() {
            if (applied.get() > 0) {
                hang.here();
            }
        }

        @Override
        public void clear() {}
    }

    @BeforeEach
    void start() throws IOException {
        host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers("n1=h:1")
                        .storage(new MemoryStorage())
                        .transport(new MemoryNetwork().transport())
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .proposalTimeout(Duration.ofHours(1))
                                        .build())
                        .workers(name -> new HastyLoop(new ThreadLoop("lockstep-" + name)))
                        .start();
    }

    @AfterEach
    void stop() throws IOException {
        hang.end();
        host.close();
    }

    private List<HostFinding> stalls() {
        return host.findings().stream()
                .filter(each -> "SNAPSHOT_FAILED".equals(each.code()))
                .toList();
    }

    private static void until(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofSeconds(30)).until(condition);
    }

    private RaftGroup openAndWrite(StateMachine machine) throws Exception {
        RaftGroup group = host.open("sum", machine);
        get(group.awaitReady());
        get(group.propose(Payload.of(1)));
        return group;
    }

    private void assertWarnsWhileItHangs(
            StateMachine machine, Function<RaftGroup, CompletableFuture<?>> request)
            throws Exception {
        CompletableFuture<?> done = request.apply(openAndWrite(machine));
        until(() -> !stalls().isEmpty());
        HostFinding finding = stalls().get(0);
        assertThat(finding.severity()).isEqualTo(HostFinding.Severity.WARNING);
        assertThat(finding.group()).isEqualTo("sum");
        assertThat(finding.message()).contains("no progress");
        hang.end();
        get(done);
        until(() -> stalls().isEmpty());
    }

    @Test
    void captureThatHangsIsReported() throws Exception {
        assertWarnsWhileItHangs(
                new SumMachine() {
                    @Override
                    public SnapshotSource snapshot() {
                        hang.here();
                        return super.snapshot();
                    }
                },
                RaftGroup::snapshot);
    }

    @Test
    void writeThatHangsIsReported() throws Exception {
        assertWarnsWhileItHangs(
                new SumMachine() {
                    @Override
                    public SnapshotSource snapshot() {
                        return out -> hang.here();
                    }
                },
                RaftGroup::snapshot);
    }

    @Test
    void syncThatHangsIsReported() throws Exception {
        assertWarnsWhileItHangs(new Store(), RaftGroup::snapshot);
    }

    @Test
    void syncThatHangsBeforeACheckpointIsReported(@TempDir Path directory) throws Exception {
        class Checkpointed extends Store implements CheckpointStateMachine {
            @Override
            public Path checkpointDirectory() {
                return directory;
            }

            @Override
            public void checkpoint(Path target) throws IOException {
                Files.createDirectory(target);
            }

            @Override
            public void restoreCheckpoint(Path source) {}
        }
        assertWarnsWhileItHangs(new Checkpointed(), RaftGroup::backup);
        host.close(); // before the directory is deleted
    }

    @Test
    void writeOfOneByteIsProgress() throws Exception {
        Semaphore bytes = new Semaphore(0);
        AtomicBoolean isDone = new AtomicBoolean();
        RaftGroup group =
                openAndWrite(
                        new SumMachine() {
                            @Override
                            public SnapshotSource snapshot() {
                                return out -> {
                                    while (!isDone.get()) {
                                        bytes.acquireUninterruptibly();
                                        out.write(0);
                                    }
                                };
                            }
                        });
        CompletableFuture<?> done = group.snapshot();
        try {
            until(() -> !stalls().isEmpty());
            until(
                    () -> {
                        bytes.release();
                        return stalls().isEmpty();
                    });
            assertThat(done).isNotDone();
        } finally {
            isDone.set(true);
            bytes.release();
        }
    }
}
