package dev.lockstep.raft.transport.netty.platform;

import dev.lockstep.raft.spi.EventLoop;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Exposes Netty's event loop as a core loop, so that a message is decoded and processed without a
 * thread hand-off.
 */
public final class NettyEventLoop implements EventLoop {
    private final io.netty.channel.EventLoop loop;
    private final LoopThread thread;

    public NettyEventLoop(io.netty.channel.EventLoop loop, LoopThread thread) {
        this.thread = thread;
        this.loop = loop;
    }

    @Override
    public void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            runAfterShutdown(task);
        }
    }

    /** Runs a task on the calling thread, once the closed loop has finished its own tasks. */
    private void runAfterShutdown(Runnable task) {
        if (!loop.inEventLoop()) {
            thread.await(loop.terminationFuture());
        }
        synchronized (this) {
            runLoggingFailure(task);
        }
    }

    @Override
    public Cancellation at(long deadlineNanos, Runnable task) {
        long delayNanos = Math.max(0, deadlineNanos - System.nanoTime());
        try {
            Future<?> scheduled =
                    loop.schedule(() -> runLoggingFailure(task), delayNanos, TimeUnit.NANOSECONDS);
            return () -> scheduled.cancel(false);
        } catch (RejectedExecutionException e) {
            return () -> {}; // timers do not fire after shutdown
        }
    }

    /** Logs a failure, which the future of a scheduled task would hide. */
    private static void runLoggingFailure(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            TransportLog.LOG.error("A task on the transport's event loop failed", e);
        }
    }

    @Override
    public boolean inLoop() {
        return loop.inEventLoop();
    }

    /** Does nothing: the transport owns the thread and stops it. */
    @Override
    public void close() {}
}
