package dev.lockstep.raft.testkit.cluster;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Decides from periodic checks whether a test waits for a future that needs virtual time to pass.
 *
 * <p>A future does not show what it depends on, and correct tests also wait for real work, as when
 * a store deletes its files. So only a long wait while a call is pending is reported early.
 */
final class BlockedWaitDetector {
    /** 30 seconds at the watchdog's interval, like the limit on a real cluster's waits. */
    static final int MAX_WAITING_CHECKS = 15;

    private long lastTurns;
    private int waitingChecks;
    private volatile boolean sawLongWait;

    /** Identifies the wait at the last check: a future creates a new blocker for each wait. */
    private @Nullable Object lastBlocker;

    /**
     * Returns whether the thread, which does not hold the cluster, must be released.
     *
     * @param turns the number of calls into the cluster so far
     * @param hasPendingCalls whether any call's future is incomplete
     */
    boolean check(Thread thread, long turns, boolean hasPendingCalls) {
        StackTraceElement[] stack = thread.getStackTrace();
        boolean waits =
                thread.getState() != Thread.State.RUNNABLE
                        && contains(stack, CompletableFuture.class);
        Object blocker =
                waits && !opensOrClosesStore(stack) ? LockSupport.getBlocker(thread) : null;
        if (turns != lastTurns) {
            waitingChecks = 0;
        } else if (waits) {
            waitingChecks++;
        }
        boolean isLongWait = waitingChecks > 0 && blocker != null && blocker.equals(lastBlocker);
        lastTurns = turns;
        lastBlocker = blocker;
        if (isLongWait) {
            sawLongWait = true;
        }
        return (isLongWait && hasPendingCalls) || waitingChecks >= MAX_WAITING_CHECKS;
    }

    /** Returns whether one wait has spanned two checks, which may explain a test's timeout. */
    boolean sawLongWait() {
        return sawLongWait;
    }

    /**
     * The cluster's methods wait in real time only for the state machines that they create or
     * close.
     */
    private static boolean opensOrClosesStore(StackTraceElement[] stack) {
        return contains(stack, RaftCluster.class)
                || Arrays.stream(stack).anyMatch(frame -> frame.getMethodName().equals("close"));
    }

    private static boolean contains(StackTraceElement[] stack, Class<?> type) {
        return Arrays.stream(stack).anyMatch(frame -> frame.getClassName().equals(type.getName()));
    }
}
