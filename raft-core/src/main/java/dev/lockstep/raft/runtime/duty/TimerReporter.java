package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.TimerStatus;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.ScheduledCommand;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Publishes since when and why a leader's timers wait, and logs each kind of cause once per term.
 * Confined to the core loop.
 */
final class TimerReporter {
    private static final Logger LOG = Loggers.of(CommandScheduler.class);

    private final GroupContext context;
    private long dueMillis = Long.MAX_VALUE;

    /** Why the latest attempt did not remove its deadline. */
    private @Nullable String obstacle;

    private boolean stopped;
    private boolean loggedFailure;
    private boolean loggedRefusal;
    private boolean loggedStuck;

    TimerReporter(GroupContext context) {
        this.context = context;
    }

    /**
     * Records the next timer. A deadline may be old when it is set or when the term starts, so only
     * the time counts for which this leader has had a timer due without a break.
     */
    void scheduled(@Nullable ScheduledCommand<?> next) {
        long nowMillis = nowMillis();
        long sinceMillis = Math.min(dueMillis, nowMillis);
        dueMillis = next == null ? Long.MAX_VALUE : Math.max(next.dueMillis(), sinceMillis);
        if (dueMillis > nowMillis) {
            obstacle = null;
        }
        publish(obstacle);
    }

    /** Records that a command has run and changed the schedule, and that another is due. */
    void progressed(ScheduledCommand<?> next) {
        if (next.dueMillis() <= 0) { // a queue of work without deadlines only has to move
            dueMillis = nowMillis();
        }
        obstacle = null;
        publish(null);
    }

    void readingFailed(Throwable failure) {
        dueMillis = Math.min(dueMillis, nowMillis());
        publish(
                "the state machine threw "
                        + failure.getClass().getName()
                        + " when asked for its next scheduled command");
        if (!loggedFailure) {
            loggedFailure = true;
            context.log()
                    .error(
                            LOG,
                            "{}: the state machine threw when asked for its next scheduled command."
                                    + " No timer runs while it throws; other commands are not"
                                    + " affected. Fix nextScheduledCommand or nextScheduledPayload",
                            context.group(),
                            failure);
        }
    }

    void refused(NotDone refusal) {
        obstacle = "the scheduled command was refused: " + refusal.getMessage();
        publish(obstacle);
        if (!loggedRefusal) {
            loggedRefusal = true;
            context.log()
                    .warn(
                            LOG,
                            "{}: a scheduled command was refused. It is retried, and later timers"
                                    + " wait for it. Cause: {}",
                            context.group(),
                            refusal.getMessage());
        }
    }

    void stuck(ScheduledCommand<?> command, int runs) {
        obstacle = "the scheduled command runs, but does not remove or move its deadline";
        publish(obstacle);
        if (!loggedStuck) {
            loggedStuck = true;
            context.log()
                    .warn(
                            LOG,
                            "{}: the command scheduled for log time {} has run {} times and is still"
                                    + " due. It is now repeated slowly, and later timers wait for it."
                                    + " Make it remove or move its deadline, also when its timestamp"
                                    + " equals the deadline. If it works in batches, use"
                                    + " ScheduledCommand.withBacklog",
                            context.group(),
                            command.dueMillis(),
                            runs);
        }
    }

    /** Ends the term. A reading that is still in flight is not published. */
    void stop() {
        stopped = true;
        context.view().timers(TimerStatus.NONE);
    }

    private void publish(@Nullable String cause) {
        if (!stopped) {
            context.view().timers(new TimerStatus(dueMillis, cause));
        }
    }

    private long nowMillis() {
        return context.view().logTimeMillis(context.clock());
    }
}
