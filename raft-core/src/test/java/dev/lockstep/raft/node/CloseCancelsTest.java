package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateHasher;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Closing ends a state machine's long calls. Each call here would otherwise never return. */
@Timeout(60)
class CloseCancelsTest {
    private static final List<NodeId> ALONE = List.of(NodeId.of("n1"));

    private final ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults());
    private final CompletableFuture<Boolean> begun = new CompletableFuture<>();
    private final CompletableFuture<Boolean> wasInterrupted = new CompletableFuture<>();

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    private RaftGroup openAndWrite(RaftHost host, SumMachine machine) throws Exception {
        RaftGroup group = host.open("own", ALONE, machine);
        Payload unused = get(group.propose(Payload.of(7)));
        return group;
    }

    @Test
    void copyEndsAtItsNextWrite() throws Exception {
        class Endless extends SumMachine {
            @Override
            public SnapshotSource snapshot() {
                return out -> {
                    try {
                        while (true) {
                            out.write(new byte[0]);
                            begun.complete(true);
                        }
                    } finally {
                        wasInterrupted.complete(Thread.interrupted());
                    }
                };
            }
        }
        RaftHost host = cluster.startAlone("n1");
        CompletableFuture<Long> unused = openAndWrite(host, new Endless()).snapshot();
        assertThat(get(begun)).isTrue();
        host.close();
        assertThat(wasInterrupted).isCompletedWithValue(false);
    }

    @Test
    void restoreThatIgnoresItsCancellationIsNotCommitted() throws Exception {
        CompletableFuture<IOException> failure = new CompletableFuture<>();
        List<Note> committed = new CopyOnWriteArrayList<>();
        class Endless extends SumMachine implements DurableStateMachine {
            @Override
            public void restore(DataInputStream in) {
                try {
                    while (true) {
                        int unused = in.read();
                        begun.complete(true);
                    }
                } catch (IOException e) {
                    failure.complete(e);
                }
            }

            @Override
            public List<Note> open() {
                return List.of();
            }

            @Override
            public boolean hasExistingData() {
                return false;
            }

            @Override
            public void commit(List<Note> notes) {
                committed.addAll(notes);
            }

            @Override
            public void sync() {}

            @Override
            public void clear() {}
        }
        RaftHost host = cluster.startAlone("n1");
        RaftGroup first = openAndWrite(host, new SumMachine());
        assertThat(get(first.snapshot())).isPositive();
        close(first);

        RaftGroup second = host.open("own", ALONE, new Endless());
        assertThat(get(begun)).isTrue();
        close(second);
        assertThat(failure).isCompleted();
        assertThat(committed).isEmpty();
        assertThat(second.status().fault()).isNull();

        RaftGroup third = host.open("own", ALONE, new SumMachine());
        assertThat(get(third.propose(Payload.of(1))).asLong()).isEqualTo(8);
    }

    @Test
    void checkpointRestoreIsInterruptedAndNotCommitted(@TempDir Path directory) throws Exception {
        class Endless extends SumMachine implements CheckpointStateMachine {
            volatile boolean hasCommitted;

            @Override
            public Path checkpointDirectory() {
                return directory;
            }

            @Override
            public void checkpoint(Path target) throws IOException {
                Files.createDirectory(target);
            }

            @Override
            public void restoreCheckpoint(Path source) {
                begun.complete(true);
                while (!Thread.currentThread().isInterrupted()) {
                    LockSupport.park();
                }
            }

            @Override
            public List<Note> open() {
                return List.of();
            }

            @Override
            public boolean hasExistingData() {
                return false;
            }

            @Override
            public void commit(List<Note> notes) {
                hasCommitted = true;
            }

            @Override
            public void sync() {}

            @Override
            public void clear() {}
        }
        RaftHost host = cluster.startAlone("n1");
        RaftGroup first = openAndWrite(host, new Endless());
        get(first.backup()).close();
        close(first);

        Endless empty = new Endless();
        RaftGroup second = host.open("own", ALONE, empty);
        assertThat(get(begun)).isTrue();
        close(second);
        assertThat(empty.hasCommitted).isFalse();
        assertThat(second.status().fault()).isNull();
    }

    @Test
    void checkOfDataIsInterrupted() throws Exception {
        class Endless extends SumMachine implements DurableStateMachine {
            @Override
            public void checkData() throws IOException {
                begun.complete(true);
                while (!Thread.currentThread().isInterrupted()) {
                    LockSupport.park();
                }
                wasInterrupted.complete(true);
                throw new IOException("interrupted");
            }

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
            public void sync() {}

            @Override
            public void clear() {}
        }
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("own", ALONE, new Endless());
        assertThat(get(begun)).isTrue();
        close(group);
        assertThat(wasInterrupted).isCompletedWithValue(true);
        assertThat(group.status().fault()).isNull();
    }

    @Test
    @Tag("slow")
    void hashIsInterrupted() throws Exception {
        class Endless extends SumMachine implements StateHasher {
            @Override
            public StateHasher stateHasher() {
                return this;
            }

            @Override
            public long scheme() {
                return 1;
            }

            @Override
            public LongSupplier capture() {
                return () -> {
                    begun.complete(true);
                    while (!Thread.currentThread().isInterrupted()) {
                        LockSupport.park();
                    }
                    wasInterrupted.complete(true);
                    return 0;
                };
            }
        }
        List<NodeId> pair = List.of(NodeId.of("n1"), NodeId.of("n2"));
        RaftHost unusedPeer = cluster.startHost("n3"); // a first start asks every peer
        RaftGroup group = cluster.startHost("n1").open("own", pair, new Endless());
        RaftGroup other = cluster.startHost("n2").open("own", pair, new Endless());
        Payload unused = get(other.propose(Payload.of(1)));
        assertThat(get(begun)).isTrue();
        other.close();
        close(group);
        close(other);
        assertThat(wasInterrupted).isCompletedWithValue(true);
    }

    private static void close(RaftGroup group) throws Exception {
        group.close();
        assertThat(get(group.stopped())).isNull();
    }
}
