package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.coordination.client.callback.CallbackSource.Kind;
import dev.lockstep.raft.model.LogText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whether other callbacks may run beside a slow one. Thread-safe. */
public final class OverlapPolicy {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

    private final boolean whenBlocked;
    private final boolean whenSlow;
    private final boolean isDefault;

    /** The methods in which each hung callback was found. */
    private final Map<RunningCallback, List<String>> hung = new HashMap<>();

    private boolean warns;

    private OverlapPolicy(boolean whenBlocked, boolean whenSlow, boolean isDefault) {
        this.whenBlocked = whenBlocked;
        this.whenSlow = whenSlow;
        this.isDefault = isDefault;
        warns = isDefault;
    }

    /** Acts like {@link #whenBlocked}, and warns of the first overlap and of long waits. */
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

    boolean isDefault() {
        return isDefault;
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
        if (slow.source.kind == Kind.LEADERSHIP) {
            // A later callback may need this thread to unlock what an earlier one has locked.
            if (slow.beganWithLock && slow.runningNanos() < hangNanos) {
                return false;
            }
            overlaps(slow, "does its leader's work");
            return true;
        }
        if (slow.runningNanos() >= hangNanos) {
            hung.put(slow, slow.currentMethods());
            overlaps(slow, "hangs");
            return true;
        }
        // Hundreds of callbacks can hang on the same thing, and must not each take the full time.
        return !hung.isEmpty() && hung.containsValue(slow.currentMethods());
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
                            + " lockstep.coordination.callback-overlap) to WHEN_BLOCKED to keep this"
                            + " behavior without the warning, to WHEN_SLOW to continue after any 200 ms,"
                            + " or to NEVER to make all others wait until such a callback returns",
                    LogText.escape(callback.source.name),
                    cause);
        }
    }
}
