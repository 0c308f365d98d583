package dev.lockstep.raft.benchmarks.replication.load;

import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Runs one load and waits for all its operations.
 *
 * <p>An open loop measures latency from the time at which an operation was due. A stall therefore
 * counts against every operation that it delays, which avoids coordinated omission. The latency
 * includes the generator's timer error. A system that falls 1 s behind the schedule gets "rate not
 * sustained" instead of percentiles, and a smaller backlog shows as a throughput below the rate.
 */
public final class LoadGenerator {
    private static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int STALL_SECONDS = 30;

    /** Starts one operation. */
    @FunctionalInterface
    public interface Operation {
        CompletableFuture<?> start() throws Exception;
    }

    private final Histogram latencies = new AtomicHistogram(TimeUnit.HOURS.toNanos(1), 3);
    private final AtomicLong errors = new AtomicLong();
    private final AtomicLong scheduled = new AtomicLong();
    private final Load load;
    private final Operation operation;
    private final LongSupplier nanoTime;
    private final LongConsumer parkNanos;
    private final Semaphore permits;

    public LoadGenerator(Load load, Operation operation) {
        this(load, operation, System::nanoTime, LockSupport::parkNanos);
    }

    LoadGenerator(Load load, Operation operation, LongSupplier nanoTime, LongConsumer parkNanos) {
        this.load = load;
        this.operation = operation;
        this.nanoTime = nanoTime;
        this.parkNanos = parkNanos;
        permits = new Semaphore(load.inFlight());
    }

    /**
     * Runs the load on at most {@code maxThreads} threads. Call it once.
     *
     * @param maxOperations the number of operations that ends a closed loop before its time
     */
    public Measurement run(Duration length, long maxOperations, int maxThreads) throws Exception {
        int threads = Math.min(maxThreads, load.inFlight());
        ExecutorService executor = Executors.newFixedThreadPool(threads);
        long startNanos = nanoTime.getAsLong();
        Callable<Boolean> loop =
                () ->
                        load.perSecond() > 0
                                ? openLoop(startNanos, length.toNanos())
                                : closedLoop(startNanos, length.toNanos(), maxOperations);
        boolean finished = true;
        try {
            for (Future<Boolean> thread : executor.invokeAll(Collections.nCopies(threads, loop))) {
                finished &= thread.get();
            }
        } finally {
            executor.shutdownNow();
        }
        acquire(load.inFlight());
        long scheduledNanos = load.perSecond() > 0 ? length.toNanos() : 0;
        double seconds = Math.max(scheduledNanos, nanoTime.getAsLong() - startNanos) / 1e9;
        return new Measurement(
                latencies.getTotalCount(),
                errors.get(),
                !finished,
                seconds,
                latencies.getValueAtPercentile(50) / 1e6,
                latencies.getValueAtPercentile(99) / 1e6,
                latencies.getValueAtPercentile(99.9) / 1e6);
    }

    private boolean closedLoop(long startNanos, long lengthNanos, long maxOperations)
            throws Exception {
        while (nanoTime.getAsLong() - startNanos < lengthNanos
                && scheduled.getAndIncrement() < maxOperations) {
            acquire(1);
            submit(nanoTime.getAsLong());
        }
        return true;
    }

    /** Returns false if the system fell too far behind to finish the schedule. */
    private boolean openLoop(long startNanos, long lengthNanos) throws Exception {
        while (true) {
            long offsetNanos = scheduled.getAndIncrement() * 1_000_000_000 / load.perSecond();
            if (offsetNanos >= lengthNanos) {
                return true;
            }
            long dueNanos = startNanos + offsetNanos;
            long lagNanos = nanoTime.getAsLong() - dueNanos;
            while (lagNanos < 0) {
                parkNanos.accept(-lagNanos);
                lagNanos = nanoTime.getAsLong() - dueNanos;
            }
            if (lagNanos > MAX_LAG_NANOS) {
                return false;
            }
            acquire(1);
            submit(dueNanos);
        }
    }

    private void submit(long sinceNanos) throws Exception {
        var unused = operation.start().whenComplete((result, error) -> finish(sinceNanos, error));
    }

    private void finish(long sinceNanos, @Nullable Throwable error) {
        if (error == null) {
            latencies.recordValue(nanoTime.getAsLong() - sinceNanos);
        } else if (errors.getAndIncrement() == 0) {
            System.err.println("first failed operation at " + load.label() + ": " + error);
        }
        permits.release();
    }

    private void acquire(int count) throws InterruptedException, TimeoutException {
        if (!permits.tryAcquire(count, STALL_SECONDS, TimeUnit.SECONDS)) {
            throw new TimeoutException("operations were pending for " + STALL_SECONDS + " s");
        }
    }
}
