package dev.lockstep.raft.benchmarks.coordination;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Times one handover after another, from the start of an unlock until the waiter has the lock. */
record HandoverWorkload(Adapter.Mutex holder, Adapter.Mutex waiter) implements Workload {
    /** Long enough for the waiter to queue, so that the group is quiet at the unlock. */
    private static final long HOLD_MILLIS = 15;

    @Override
    public void run(Window window) throws Exception {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            while (window.isOpen()) {
                holder.lock().run();
                Future<Long> taken = thread.submit(() -> takeAndRelease(window));
                Thread.sleep(HOLD_MILLIS);
                if (taken.isDone()) {
                    throw new IllegalStateException(
                            "two clients held the same lock at " + taken.get());
                }
                long startNanos = window.now();
                holder.unlock().run();
                window.record(startNanos, taken.get());
            }
        } finally {
            thread.shutdownNow();
        }
    }

    private long takeAndRelease(Window window) throws Exception {
        waiter.lock().run();
        long takenNanos = window.now();
        waiter.unlock().run();
        return takenNanos;
    }
}
