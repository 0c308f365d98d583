package dev.lockstep.raft.runtime.monitor;

import org.jspecify.annotations.Nullable;

/**
 * What a leader knows about its state machine's timers. It holds a time and not a delay, so the
 * delay also grows while the group's threads are stuck.
 *
 * @param dueMillis the log time from which the next timer counts as overdue
 * @param obstacle why that timer does not run, or null if no cause is known
 */
public record TimerStatus(long dueMillis, @Nullable String obstacle) {
    /** The status of a replica that has no timer or does not lead. */
    public static final TimerStatus NONE = new TimerStatus(Long.MAX_VALUE, null);

    public long overdueMillis(long logMillis) {
        return logMillis > dueMillis ? logMillis - dueMillis : 0;
    }
}
