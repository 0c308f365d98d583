package dev.lockstep.raft.runtime.loop;

import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lists a host's unfinished calls, so that they can be failed even if an error has dropped them
 * from every queue. Finishing a call does not touch the list: callers remove finished calls in
 * batches, each from the stripe of its own thread. Thread-safe and lock-free.
 */
public final class OpenCalls {
    private static final int STRIPES = 16;
    private static final int MIN_SWEEP_SIZE = 8;

    /** A smaller result costs less than its call, so the number of calls bounds such results. */
    private static final int MIN_RESULT_BYTES = 256;

    /** The results that finished calls may retain, in total and for each unfinished call. */
    private static final long RETAINED_BYTES = 64 << 10;

    private static final long RETAINED_BYTES_PER_CALL = 128;

    private final Stripe[] stripes = new Stripe[STRIPES];
    private final AtomicLong bytesUntilSweep = new AtomicLong(RETAINED_BYTES);
    private volatile @Nullable HostFailure failure;
    private volatile @Nullable Thread abortingThread;

    /** A call whose future the application holds, or a batch of such calls. */
    public interface Call {
        boolean isFinished();

        /** Fails the call unless it has finished. May be called more than once. */
        void abort(HostFailure failure);
    }

    private static final class Stripe {
        /** Linked in advance, because a sweep must not allocate. */
        @SuppressWarnings("UnnecessaryLambda")
        private static final Predicate<Call> IS_FINISHED = Call::isFinished;

        private final Queue<Call> calls = new ConcurrentLinkedQueue<>();

        /** Not synchronized, because a race only moves a sweep. */
        private int addsUntilSweep = MIN_SWEEP_SIZE;

        void add(Call call) {
            if (--addsUntilSweep < 0) {
                addsUntilSweep = Integer.MAX_VALUE; // the other callers need not sweep too
                sweep();
            }
            calls.add(call);
        }

        /** Loses no call if an error interrupts it. */
        int sweep() {
            calls.removeIf(IS_FINISHED);
            int kept = calls.size();
            addsUntilSweep = Math.max(MIN_SWEEP_SIZE, kept);
            return kept;
        }
    }

    OpenCalls() {
        Arrays.setAll(stripes, i -> new Stripe());
    }

    /** Adds a call, and aborts it if the others have been aborted already. */
    public void add(Call call) {
        stripes[System.identityHashCode(Thread.currentThread()) & (STRIPES - 1)].add(call);
        abortIfFailed(call);
    }

    /** Aborts a call that has joined a listed one, if that may have been aborted already. */
    public void abortIfFailed(Call call) {
        HostFailure failed = failure;
        if (failed != null) {
            call.abort(failed);
        }
    }

    /**
     * Records that a call has finished with a result. The call keeps it reachable until the next
     * sweep, so large results bring that sweep forward.
     */
    public void finished(int resultBytes) {
        if (resultBytes >= MIN_RESULT_BYTES && bytesUntilSweep.addAndGet(-resultBytes) < 0) {
            sweep();
        }
    }

    /**
     * Releases the results of finished calls, which an idle caller's stripe would retain.
     *
     * @return the number of unfinished calls
     */
    public long sweep() {
        long unfinished = 0;
        for (Stripe stripe : stripes) {
            unfinished += stripe.sweep();
        }
        bytesUntilSweep.set(RETAINED_BYTES + unfinished * RETAINED_BYTES_PER_CALL);
        return unfinished;
    }

    /** Aborts all present and future calls. */
    public void abortAll(HostFailure cause) {
        failure = cause;
        abortingThread = Thread.currentThread();
        try {
            for (Stripe stripe : stripes) {
                stripe.sweep();
                for (Call call : stripe.calls) {
                    call.abort(cause);
                }
                stripe.sweep();
            }
        } finally {
            abortingThread = null;
        }
    }

    /** Returns whether the caller is a callback that {@link #abortAll} runs. */
    public boolean isAbortingOnCurrentThread() {
        return abortingThread == Thread.currentThread();
    }
}
