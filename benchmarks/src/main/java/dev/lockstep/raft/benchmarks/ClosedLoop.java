package dev.lockstep.raft.benchmarks;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;

/** Keeps a number of calls in flight, and counts their outcomes. */
final class ClosedLoop {
    private final int inFlight;
    private final Semaphore permits;
    private final AtomicLong succeeded = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong longestNanos = new AtomicLong();

    /** The outcome of one run. The longest call may be a failed one. */
    record Result(double seconds, double perSecond, double longestMillis, long failed) {}

    ClosedLoop(int inFlight) {
        this.inFlight = inFlight;
        this.permits = new Semaphore(inFlight);
    }

    Result run(IntFunction<CompletableFuture<?>> call, Duration length) {
        long endNanos = System.nanoTime() + length.toNanos();
        return run(call, () -> System.nanoTime() - endNanos >= 0);
    }

    /** Starts calls, numbered from 0, until the condition holds, and waits for all of them. */
    Result run(IntFunction<CompletableFuture<?>> call, BooleanSupplier done) {
        long succeededBefore = succeeded.get();
        long failedBefore = failed.get();
        long startNanos = System.nanoTime();
        for (int i = 0; !done.getAsBoolean(); i++) {
            permits.acquireUninterruptibly();
            long sentNanos = System.nanoTime();
            var unused =
                    call.apply(i)
                            .whenComplete(
                                    (result, cause) -> {
                                        if (cause == null) {
                                            succeeded.incrementAndGet();
                                        } else if (failed.getAndIncrement() == failedBefore) {
                                            System.err.println("a call failed: " + cause);
                                        }
                                        longestNanos.accumulateAndGet(
                                                System.nanoTime() - sentNanos, Math::max);
                                        permits.release();
                                    });
        }
        permits.acquireUninterruptibly(inFlight);
        permits.release(inFlight);
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        return new Result(
                seconds,
                (succeeded.get() - succeededBefore) / seconds,
                longestNanos.getAndSet(0) / 1e6,
                failed.get() - failedBefore);
    }

    /** Returns the successful calls of all runs. */
    long succeeded() {
        return succeeded.get();
    }

    /** Returns the failed calls of all runs. */
    long failed() {
        return failed.get();
    }
}
