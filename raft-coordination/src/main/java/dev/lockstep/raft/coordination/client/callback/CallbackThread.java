package dev.lockstep.raft.coordination.client.callback;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A thread that runs callbacks. While it holds a lock, it does not end and is the first choice for
 * the next callback, because only it can unlock.
 */
public final class CallbackThread extends Thread {
    private final long order;
    private final AtomicInteger locks = new AtomicInteger();

    /** The callback that this thread runs, or is about to run. */
    volatile @Nullable RunningCallback current;

    CallbackThread(String name, long order, Runnable body) {
        super(null, body, name, 0, false);
        this.order = order;
    }

    /** Records that a thread has taken or given up locks. Ignores other kinds of thread. */
    public static void countLocks(Thread thread, int change) {
        if (thread instanceof CallbackThread callbackThread) {
            callbackThread.locks.addAndGet(change);
        }
    }

    /** Returns the callback that the calling thread runs, if any. */
    static @Nullable RunningCallback currentCallback() {
        return currentThread() instanceof CallbackThread thread ? thread.current : null;
    }

    boolean holdsLock() {
        return locks.get() > 0;
    }

    /** Among equals the older thread is preferred, so that callbacks return to their first one. */
    boolean isPreferredTo(CallbackThread other) {
        return holdsLock() == other.holdsLock() ? order < other.order : holdsLock();
    }
}
