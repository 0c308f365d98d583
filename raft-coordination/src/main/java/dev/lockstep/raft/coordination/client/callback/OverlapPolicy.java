package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.coordination.client.callback.CallbackSource.Kind;
import dev.lockstep.raft.model.LogText;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whether other callbacks may run beside a slow one. Thread-safe. */
public final class OverlapPolicy {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

    private final boolean whenBlocked;
    private final boolean whenSlow;

    /** The method in which each hung callback was found. */
    private final Map<RunningCallback, String> hung = new HashMap<>();

    private boolean warns;

    private OverlapPolicy(boolean whenBlocked, boolean whenSlow, boolean warns) {
        this.whenBlocked = whenBlocked;
        this.whenSlow = whenSlow;
        this.warns = warns;
    }

    /** Acts like {@link #whenBlocked}, and warns of the first overlap. */
    public static OverlapPolicy byDefault() {
        return new OverlapPolicy(true, false, true);
    }

    public static OverlapPolicy never() {
        return new OverlapPolicy(false, false, false);
    }

    public static OverlapPolicy whenBlocked() {
        return new OverlapPolicy(true, false, false);
    }

    public static OverlapPolicy whenSlow() {
        return new OverlapPolicy(true, true, false);
    }

    /** Returns the policy for loss notifications, which must reach a holder that still works. */
    public OverlapPolicy forLosses() {
        return whenBlocked ? whenSlow() : this;
    }

    /** Returns whether a future that is being waited for may complete beside a slow callback. */
    boolean allowsOvertaking() {
        return whenBlocked;
    }

    /** Returns whether the queued callbacks now stop waiting for a slow one. */
    synchronized boolean passes(RunningCallback slow, long hangNanos) {
        if (!whenBlocked || whenSlow) {
            return whenSlow;
        }
        // A later callback may need this thread to unlock what an earlier one has locked.
        if (slow.source.kind == Kind.LEADERSHIP && !slow.beganWithLock) {
            overlaps(slow, "does its leader's work");
            return true;
        }
        if (slow.runningNanos() >= hangNanos) {
            hung.put(slow, slow.currentMethod());
            overlaps(slow, "hangs");
            return true;
        }
        // Hundreds of callbacks can hang on the same thing, and must not each take the full time.
        return !hung.isEmpty() && hung.containsValue(slow.currentMethod());
    }

    synchronized void finished(RunningCallback callback) {
        hung.remove(callback);
    }

    synchronized void overlaps(RunningCallback callback, String cause) {
        if (warns) {
            warns = false;
            LOG.warn(
                    "A callback of {} {}, so others now run beside it on another thread. State that"
                            + " they share must be thread-safe. Set callbackOverlap (Spring:"
                            + " lockstep.coordination.callback-overlap) to NEVER to keep them serial,"
                            + " to WHEN_SLOW to continue after any 200 ms, or to WHEN_BLOCKED to keep"
                            + " this behavior without the warning",
                    LogText.escape(callback.source.name),
                    cause);
        }
    }
}
