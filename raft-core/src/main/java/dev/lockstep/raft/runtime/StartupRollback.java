package dev.lockstep.raft.runtime;

import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Workers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Records the resources that a host starts, and closes them if startup fails partway, for example
 * because a thread cannot be created.
 */
final class StartupRollback implements Workers {
    private final Workers workers;
    private @Nullable Deque<Runnable> closers = new ArrayDeque<>();

    StartupRollback(Workers workers) {
        this.workers = workers;
    }

    @Override
    public EventLoop loop(String name) {
        EventLoop loop = workers.loop(name);
        started(loop::close);
        return loop;
    }

    @Override
    public boolean canStall() {
        return workers.canStall();
    }

    @Override
    public boolean await(CompletableFuture<?> done, Duration atMost) {
        return workers.await(done, atMost);
    }

    synchronized void started(Runnable closer) {
        if (closers != null) {
            closers.push(closer);
        }
    }

    /** Marks startup as complete. Closing the host releases the resources from now on. */
    synchronized void commit() {
        closers = null;
    }

    /** Closes everything that was started, in reverse order. */
    void rollBack(Throwable cause) {
        Deque<Runnable> left;
        synchronized (this) {
            left = closers == null ? new ArrayDeque<>() : closers;
            closers = null;
        }
        for (Runnable closer : left) {
            try {
                closer.run();
            } catch (RuntimeException e) {
                cause.addSuppressed(e);
            }
        }
    }
}
