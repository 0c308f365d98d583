package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.EventLoop;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Reports a {@link FailStop}. Its thread starts with the host and waits without allocating, so it
 * is available when the process has run out of threads or memory.
 */
public final class Watchdog {
    /** A thread whose stack has overflowed may be unable to wake the watchdog. */
    private static final long POLL_NANOS = 1_000_000_000;

    private final FailStop failStop;
    private volatile @Nullable EventLoop loop;
    private volatile @Nullable Thread thread;
    private volatile boolean closed;

    public Watchdog(FailStop failStop) {
        this.failStop = failStop;
    }

    /** Starts the thread. The report is repeated if it runs out of memory. */
    public void start(NodeId node, Runnable report) {
        failStop.onFailure(this::wake);
        EventLoop started = new ThreadLoop(Threads.nameOf("watchdog", node));
        loop = started;
        started.execute(() -> watch(report));
    }

    /** Reports on the thread that fails, because a simulation has no other. */
    public void startWithoutThread(Runnable report) {
        failStop.onFailure(report);
    }

    private void watch(Runnable report) {
        thread = Thread.currentThread();
        try {
            while (!closed && !failStop.hasFailed()) {
                failStop.calls().sweep();
                Thread.interrupted(); // the flag would prevent parking
                LockSupport.parkNanos(this, POLL_NANOS);
            }
        } catch (VirtualMachineError | LinkageError e) {
            failStop.fail(e);
        }
        if (failStop.hasFailed()) {
            JvmErrors.awaitHeap();
            JvmErrors.retry(report);
        }
    }

    private void wake() {
        LockSupport.unpark(thread);
    }

    /** Returns the loop, which runs other tasks only after a failure. Null in a simulation. */
    public @Nullable EventLoop loop() {
        return loop;
    }

    public boolean inLoop() {
        return thread == Thread.currentThread();
    }

    /** Waits until any failure has been reported, and ends the thread. */
    public void close() {
        closed = true;
        wake();
        EventLoop started = loop;
        if (started != null) {
            started.close();
        }
    }
}
