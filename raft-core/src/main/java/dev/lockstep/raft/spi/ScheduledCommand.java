package dev.lockstep.raft.spi;

import java.util.Objects;

/**
 * A state machine's next deadline, and the command that the leader proposes when it has passed. See
 * {@link StateMachine#nextScheduledPayload}.
 *
 * @param dueMillis the deadline in log time, as in {@link Command#timestampMillis}
 * @param command the command to propose
 * @param backlog how much work remains, or 0 if the state machine does not say; see {@link
 *     #withBacklog}
 * @param <C> the type of the command
 */
public record ScheduledCommand<C>(long dueMillis, C command, long backlog) {
    /** Checks that there is a command. */
    public ScheduledCommand {
        Objects.requireNonNull(command, "command");
    }

    /** Schedules a command for a log time. A time in the past means as soon as possible. */
    public static <C> ScheduledCommand<C> at(long dueMillis, C command) {
        return new ScheduledCommand<>(dueMillis, command, 0);
    }

    /**
     * Adds a count that falls as the command works, such as the number of reservations. The leader
     * slows down a command that has run 100 times for one deadline, unless this count changes.
     */
    public ScheduledCommand<C> withBacklog(long count) {
        return new ScheduledCommand<>(dueMillis, command, count);
    }
}
