package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.loop.Threads;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Reads from a volume that may hang. The read runs on a thread of its own, and callers share it, so
 * a hung volume blocks one thread and delays callers only for the first second. Thread-safe.
 */
public final class VolumeProbe<T> {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final String threadName;
    private final Callable<T> read;
    private @Nullable FutureTask<T> running;
    private long startNanos;

    /** Thrown if the volume does not respond in time. */
    static final class Unresponsive extends IOException {
        private static final long serialVersionUID = 1;

        final long waitedMillis;

        Unresponsive(long waitedMillis) {
            super("the volume has not responded for " + Phrases.duration((double) waitedMillis));
            this.waitedMillis = waitedMillis;
        }
    }

    public VolumeProbe(String threadName, Callable<T> read) {
        this.threadName = threadName;
        this.read = read;
    }

    /**
     * Returns the result of the read.
     *
     * @throws IOException if the read fails or takes more than a second
     */
    public T get() throws IOException {
        FutureTask<T> task;
        long sinceNanos;
        synchronized (this) {
            task = running == null || running.isDone() ? start() : running;
            sinceNanos = startNanos;
        }
        try {
            return task.get(sinceNanos + TIMEOUT_NANOS - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new Unresponsive(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos));
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for a volume");
        }
    }

    private FutureTask<T> start() throws IOException {
        FutureTask<T> task = new FutureTask<>(read);
        startNanos = System.nanoTime();
        try {
            Threads.startDaemon(threadName, task);
        } catch (OutOfMemoryError atThreadLimit) {
            throw new IOException("no thread could be started to read it", atThreadLimit);
        }
        running = task;
        return task;
    }
}
