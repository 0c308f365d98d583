package dev.lockstep.raft.runtime.loop;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists a host's unfinished calls, so that they can be failed even if an error has dropped them
 * from every queue. Finishing a call does not touch the list: callers remove finished calls in
 * batches, each from the stripe of its own thread. Thread-safe.
 */
public final class OpenCalls {
    private static final int STRIPES = 16;
    private static final int MIN_SWEEP_SIZE = 8;

    private final Stripe[] stripes = new Stripe[STRIPES];
    private volatile @Nullable HostFailure failure;
    private volatile @Nullable Thread abortingThread;

    /** A call whose future the application holds. */
    public interface Call {
        boolean isFinished();

        /** Fails the call unless it has finished. May be called more than once. */
        void abort(HostFailure failure);
    }

    private static final class Stripe {
        private final ArrayList<Call> calls = new ArrayList<>();
        private int sweepSize = MIN_SWEEP_SIZE;

        synchronized void add(Call call) {
            if (calls.size() >= sweepSize) {
                sweep();
            }
            calls.add(call);
        }

        /** Allocates nothing, and loses no call if an error interrupts it. */
        synchronized void sweep() {
            int kept = 0;
            for (int i = 0; i < calls.size(); i++) {
                Call call = calls.get(i);
                if (!call.isFinished()) {
                    calls.set(kept++, call);
                }
            }
            while (calls.size() > kept) {
                calls.remove(calls.size() - 1);
            }
            sweepSize = Math.max(MIN_SWEEP_SIZE, 2 * kept);
        }

        synchronized List<Call> copy() {
            return new ArrayList<>(calls);
        }
    }

    OpenCalls() {
        Arrays.setAll(stripes, i -> new Stripe());
    }

    /** Adds a call, and aborts it if the others have been aborted already. */
    public void add(Call call) {
        stripes[System.identityHashCode(Thread.currentThread()) & (STRIPES - 1)].add(call);
        HostFailure failed = failure;
        if (failed != null) {
            call.abort(failed);
        }
    }

    /** Releases the results of finished calls, which an idle caller's stripe would retain. */
    void sweep() {
        for (Stripe stripe : stripes) {
            stripe.sweep();
        }
    }

    /** Aborts all present and future calls. */
    public void abortAll(HostFailure cause) {
        failure = cause;
        abortingThread = Thread.currentThread();
        try {
            for (Stripe stripe : stripes) {
                stripe.sweep();
                for (Call call : stripe.copy()) {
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
