package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.logging.Loggers;
import org.slf4j.Logger;

/** Warns while a group's log time differs from the host's wall clock. Confined to the core loop. */
public final class ClockOffsetWarning {
    private static final Logger LOG = Loggers.of(ClockOffsetWarning.class);
    private static final long THRESHOLD_MILLIS = 1_000;
    private static final long INTERVAL_NANOS = 600_000_000_000L;

    private final GroupId group;
    private final GroupLogger log;
    private boolean exceeded;
    private boolean warned;
    private long warnedNanos;

    public ClockOffsetWarning(GroupId group, GroupLogger log) {
        this.group = group;
        this.log = log;
    }

    /** Returns whether an offset is large enough to warn of. */
    public static boolean isExcessive(long offsetMillis) {
        return Math.abs(offsetMillis) > THRESHOLD_MILLIS;
    }

    /**
     * Logs a warning if one is due. That takes two measurements in a row, because a process pause
     * between the readings of the two clocks distorts one.
     *
     * @param offsetMillis log time minus the wall clock
     */
    public void measured(long nowNanos, long offsetMillis) {
        boolean exceededBefore = exceeded;
        exceeded = isExcessive(offsetMillis);
        if (exceeded && exceededBefore && (!warned || nowNanos - warnedNanos >= INTERVAL_NANOS)) {
            warned = true;
            warnedNanos = nowNanos;
            log.warn(
                    LOG,
                    "The log time of group {} is {} ms {} this host's wall clock, so some host's "
                            + "clock is or was wrong. Durations in log time remain correct, but "
                            + "expiry can be early or late after all hosts restart together. "
                            + "Check time synchronization on every host",
                    group,
                    Math.abs(offsetMillis),
                    offsetMillis > 0 ? "ahead of" : "behind");
        }
    }
}
