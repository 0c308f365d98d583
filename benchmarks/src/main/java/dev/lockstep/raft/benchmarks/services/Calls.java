package dev.lockstep.raft.benchmarks.services;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Times and counts a client's calls. Thread-safe. */
final class Calls {
    /** Three times the client's timeout, for the calls that have none. */
    private static final int LIMIT_SECONDS = 30;

    private static final Logger LOG = LoggerFactory.getLogger(Calls.class);

    private final Histogram micros = new Histogram(3);
    private long commandBytes;
    private long failed;
    private @Nullable String wrongResult;

    record Totals(
            long calls,
            long failed,
            long commandBytes,
            long medianMicros,
            long longestMicros,
            @Nullable String wrongResult) {}

    /** Ends a task whose call has failed and has been counted. */
    private static final class CallFailed extends RuntimeException {
        private static final long serialVersionUID = 1;

        CallFailed(Exception cause) {
            super(cause);
        }
    }

    /** Runs a task until its first failed call. Any other exception counts as a wrong result. */
    void runTask(Runnable task) {
        try {
            task.run();
        } catch (CallFailed e) {
            LOG.warn("A call failed: {}", e.getMessage());
        } catch (RuntimeException e) {
            check(false, e.toString());
        }
    }

    /** Makes a call that writes this many bytes of the application's data, and waits for it. */
    <T> T make(int bytes, Supplier<CompletableFuture<T>> call) {
        return makeBlocking(bytes, () -> call.get().get(LIMIT_SECONDS, TimeUnit.SECONDS));
    }

    <T> T makeBlocking(int bytes, Callable<T> call) {
        long start = System.nanoTime();
        try {
            T result = call.call();
            record(start, bytes, 0);
            return result;
        } catch (Exception e) {
            record(start, 0, 1);
            throw new CallFailed(e);
        }
    }

    /** Keeps the first problem whose condition is false. */
    synchronized void check(boolean condition, String problem) {
        if (!condition && wrongResult == null) {
            wrongResult = problem;
        }
    }

    synchronized Totals totals() {
        return new Totals(
                micros.getTotalCount(),
                failed,
                commandBytes,
                micros.getValueAtPercentile(50),
                micros.getMaxValue(),
                wrongResult);
    }

    private synchronized void record(long startNanos, int bytes, int failures) {
        micros.recordValue((System.nanoTime() - startNanos) / 1000);
        commandBytes += bytes;
        failed += failures;
    }
}
