package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.NetworkLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Runs the application's callbacks, so that they never delay I/O, deadlines or keep-alives. */
final class CallbackThread {
    private static final long STALL_MILLIS = 5000;

    private final NetworkLoop loop;
    private final @Nullable Executor application;
    private final ExecutorService executor = Executors.newSingleThreadExecutor(this::newThread);
    private volatile @Nullable Thread thread;
    private final AtomicLong finished = new AtomicLong();
    private List<Runnable> batch = new ArrayList<>();
    private long submitted;
    private long finishedAtLastTick;
    private long stalledMillis;

    CallbackThread(NetworkLoop loop, @Nullable Executor application) {
        this.loop = loop;
        this.application = application;
    }

    private Thread newThread(Runnable task) {
        Thread created = new Thread(task, "lockstep-client-callbacks");
        created.setDaemon(true);
        thread = created;
        return created;
    }

    <T> CallFuture<T> newFuture() {
        return new GuardedFuture<>();
    }

    /** Queues a completion. Call this on the event loop. */
    void submit(Runnable completion) {
        if (batch.isEmpty()) {
            loop.execute(this::flush);
        }
        batch.add(completion);
        submitted++;
    }

    private void flush() {
        if (!batch.isEmpty()) {
            List<Runnable> ready = batch;
            batch = new ArrayList<>();
            executor.execute(() -> ready.forEach(this::run));
        }
    }

    private void run(Runnable completion) {
        if (application == null) {
            completion.run();
        } else {
            try {
                application.execute(completion);
            } catch (RuntimeException e) {
                ClientRuntime.LOG.debug("The callback executor rejected a task", e);
                completion.run();
            }
        }
        finished.incrementAndGet();
    }

    /** Reports a callback that blocks in a way that the futures cannot detect. */
    void tick(long elapsedMillis) {
        long done = finished.get();
        stalledMillis =
                done == finishedAtLastTick && done < submitted ? stalledMillis + elapsedMillis : 0;
        finishedAtLastTick = done;
        Thread blocked = thread;
        if (stalledMillis >= STALL_MILLIS
                && stalledMillis - elapsedMillis < STALL_MILLIS
                && blocked != null) {
            Throwable where = new IllegalStateException("the callback is blocked here");
            where.setStackTrace(blocked.getStackTrace());
            ClientRuntime.LOG.warn(
                    "A callback has blocked for {} ms, and no future of this client completes until it returns. Use an async stage or RaftClient.Builder.callbacks",
                    stalledMillis,
                    where);
        }
    }

    void close() {
        flush();
        executor.shutdown();
    }

    private final class GuardedFuture<T> extends CallFuture<T> {
        @Override
        public <U> CompletableFuture<U> newIncompleteFuture() {
            return new GuardedFuture<>();
        }

        @Override
        public T join() {
            if (wouldDeadlock()) {
                throw new CompletionException(deadlock());
            }
            return super.join();
        }

        @Override
        public T get() throws InterruptedException, ExecutionException {
            if (wouldDeadlock()) {
                throw new ExecutionException(deadlock());
            }
            return super.get();
        }

        @Override
        public T get(long timeout, TimeUnit unit)
                throws InterruptedException, ExecutionException, TimeoutException {
            if (wouldDeadlock()) {
                throw new ExecutionException(deadlock());
            }
            return super.get(timeout, unit);
        }

        private boolean wouldDeadlock() {
            return Thread.currentThread().equals(thread) && !isDone();
        }

        private IllegalStateException deadlock() {
            return new IllegalStateException(
                    "waiting on the client's callback thread would deadlock; the request may still take effect. Use thenCompose, an async stage or RaftClient.Builder.callbacks");
        }
    }
}
