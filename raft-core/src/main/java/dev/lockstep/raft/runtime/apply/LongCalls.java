package dev.lockstep.raft.runtime.apply;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Cancels a replica's restore, check and hash when it closes, so that the application can close its
 * store. A restore's stream fails at once. A call that still runs after a grace period is
 * interrupted. That comes last because an interrupt closes any {@code FileChannel} that the call is
 * using. Thread-safe.
 */
public final class LongCalls {
    /** The threads that are in a call; an idle group keeps no list. Guarded by {@code this}. */
    private List<Thread> running = List.of();

    private final Runnable onRead;
    private volatile boolean isCancelled;

    /** A call to the state machine. */
    interface Call {
        void run() throws IOException;
    }

    LongCalls(Runnable onRead) {
        this.onRead = onRead;
    }

    /** Runs a call, and throws if it was cancelled, because it may then have returned early. */
    void run(Call call) throws IOException {
        synchronized (this) {
            checkNotCancelled();
            running = Stream.concat(running.stream(), Stream.of(Thread.currentThread())).toList();
        }
        try {
            call.run();
        } finally {
            synchronized (this) {
                List<Thread> others = new ArrayList<>(running);
                others.remove(Thread.currentThread());
                running = List.copyOf(others);
                if (isCancelled) {
                    Thread.interrupted(); // the thread goes on to serve other groups
                }
            }
        }
        checkNotCancelled();
    }

    /** Returns a view of the stream that fails after {@link #cancel}. */
    InputStream untilCancelled(InputStream source) {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                checkNotCancelled();
                onRead.run();
                return source.read();
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                checkNotCancelled();
                onRead.run();
                return source.read(bytes, offset, length);
            }

            @Override
            public int available() throws IOException {
                return source.available();
            }
        };
    }

    /** Cancels the running calls and all later ones. */
    public synchronized void cancel(Duration grace) {
        isCancelled = true;
        if (!running.isEmpty()) { // the host's own timers end when it shuts down
            CompletableFuture.delayedExecutor(grace.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(this::interrupt);
        }
    }

    /** Cancels without an interrupt, and so without allocating, because the host has failed. */
    void abort() {
        isCancelled = true;
    }

    boolean isCancelled() {
        return isCancelled;
    }

    private synchronized void interrupt() {
        running.forEach(Thread::interrupt);
    }

    private void checkNotCancelled() throws InterruptedIOException {
        if (isCancelled) {
            throw new InterruptedIOException("cancelled, because the replica has closed");
        }
    }
}
