package dev.lockstep.raft.testkit.cluster;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long a test has been in one wait that a callback of the cluster could end, as on a
 * latch, a queue or a monitor, or in Kotlin's {@code runBlocking}.
 *
 * <p>Such a wait looks the same as a wait for real work. Advancing virtual time during it would
 * make the run depend on real time, so the cluster stands still and a long wait fails the test.
 */
final class CallbackWaitDetector {
    private final Thread creator = Thread.currentThread();
    private @Nullable Wait lastWait;
    private int checks;

    /** A wait ends when the cluster is called, or when a thread waits for something else. */
    private record Wait(long turns, List<Long> waitCounts) {}

    /**
     * Returns the number of earlier checks that have seen the current wait.
     *
     * @param caller the last thread that called the cluster. It may be an idle worker of a test
     *     that is still busy, so the thread that created the cluster must wait too
     * @param turns the number of calls into the cluster so far
     * @param hasPendingCalls whether any call's future is incomplete
     */
    int check(Thread caller, long turns, boolean hasPendingCalls) {
        Wait wait =
                hasPendingCalls && isIdle(creator) && isIdle(caller)
                        ? new Wait(turns, List.of(waitsOf(creator), waitsOf(caller)))
                        : null;
        checks = wait != null && wait.equals(lastWait) ? checks + 1 : 0;
        lastWait = wait;
        return checks;
    }

    /** Returns whether the wait of the last check goes on, whatever has become of the calls. */
    boolean isInSameWait(Thread caller) {
        return lastWait != null && check(caller, lastWait.turns(), true) > 0;
    }

    void interrupt(Thread caller) {
        Stream.of(creator, caller).distinct().forEach(Thread::interrupt);
    }

    /** Changes with each new wait. The JVM counts no waits of a virtual thread. */
    private static long waitsOf(Thread thread) {
        ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
        return info == null
                ? System.identityHashCode(LockSupport.getBlocker(thread))
                : info.getWaitedCount();
    }

    /** A thread at a breakpoint is runnable, and a sleep ends by itself. */
    private static boolean isIdle(Thread thread) {
        return thread.getState() != Thread.State.RUNNABLE
                && Arrays.stream(thread.getStackTrace()).noneMatch(CallbackWaitDetector::isSleep);
    }

    private static boolean isSleep(StackTraceElement frame) {
        return frame.getClassName().equals(Thread.class.getName())
                && frame.getMethodName().equals("sleep");
    }
}
