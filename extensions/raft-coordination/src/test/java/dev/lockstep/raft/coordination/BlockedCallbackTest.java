package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.state.CoordinationMachine;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A leader applies keep-alives while the application blocks the threads that deliver results. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BlockedCallbackTest {
    private static final Payload RENEWAL = LeaseTable.renew(List.of());

    @TempDir Path directory;
    private final Semaphore blockedThreads = new Semaphore(0);
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile boolean executorIsFull;
    private RaftHost host;
    private RaftGroup group;

    private static final class Echo implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    @AfterEach
    void stop() throws IOException {
        released.complete(null);
        host.close();
    }

    @Test
    void executorThatBlocksDelaysNoKeepAlive() throws Exception {
        start(builder().callbacks(this::execute));
        executorIsFull = true;
        CompletableFuture<Payload> write = group.propose(RENEWAL);
        blockedThreads.acquire();

        assertKeepAliveSucceeds();
        released.complete(null);
        assertThat(write).succeedsWithin(Duration.ofSeconds(20));
    }

    @Test
    void groupThatBlocksTheApplyThreadIsIsolatedWhileTheCompletionLoopIsBlocked() throws Exception {
        start(builder().callbacks(this::execute).stallTimeout(Duration.ofMillis(200)));
        RaftGroup other = host.open("other", new Echo());
        other.awaitReady().join();
        executorIsFull = true;
        CompletableFuture<Payload> unusedWrite = group.propose(RENEWAL);
        blockedThreads.acquire();
        CompletableFuture<Payload> unusedOther = other.propose(Payload.EMPTY);
        blockedThreads.acquire();

        assertKeepAliveSucceeds();
    }

    @Test
    void workStartedByAwaitReadyDelaysNoKeepAlive() throws Exception {
        start(builder());
        Thread test = Thread.currentThread();
        // A future that is already complete runs the callback here.
        Runnable work =
                () -> {
                    if (Thread.currentThread() != test) {
                        block();
                    }
                };
        CompletableFuture<Void> started;
        do {
            started = group.awaitReady().thenRun(work);
        } while (started.isDone());
        blockedThreads.acquire();

        assertKeepAliveSucceeds();
    }

    private void assertKeepAliveSucceeds() {
        assertThat(group.proposeUrgent(RENEWAL)).succeedsWithin(Duration.ofSeconds(8));
    }

    private RaftHost.Builder builder() {
        return RaftHost.builder()
                .cluster("test")
                .node("n1")
                .peers("n1=h:1")
                .storage(FileStorage.in(directory).withSegmentBytes(1 << 20))
                .transport(new RestoredGroupTest.NoNetwork())
                .applyThreads(1);
    }

    private void start(RaftHost.Builder builder) throws IOException {
        host = builder.start();
        group = host.open("coordination", new CoordinationMachine());
        group.awaitReady().join();
    }

    private void execute(Runnable callback) {
        if (executorIsFull) {
            block();
        }
        callback.run();
    }

    private void block() {
        blockedThreads.release();
        released.join();
    }
}
