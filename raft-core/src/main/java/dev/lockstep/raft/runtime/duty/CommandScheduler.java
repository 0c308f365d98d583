package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.ScheduleReader;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.ScheduledCommand;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the commands that a state machine schedules, one at a time, during one term as leader.
 *
 * <p>A {@link ScheduleReader} reports the next deadline. When it has passed, this class reads the
 * schedule again behind the committed entries, and proposes what is still due.
 *
 * <p>Only one command is in flight, and it skips admission. Repeats of a command are paced, and the
 * reader limits the time spent asking for the next timer. {@code ScheduledCommandTest} asserts the
 * effect.
 */
final class CommandScheduler implements Duty {

    /** The pause before a command is repeated. Lets subscribers keep up with large batches. */
    private static final long MIN_PAUSE_NANOS = 5_000_000;

    private static final long MAX_REFUSED_PAUSE_NANOS = 500_000_000;

    /** The longest pause. The finding of a late timer, after 15 s, allows 1.5 times this. */
    private static final long MAX_STUCK_PAUSE_NANOS = 10_000_000_000L;

    /** A command that works in batches leaves its deadline in place, so some repeats are normal. */
    private static final int NORMAL_RUNS = 100;

    /** Keeps a far deadline from overflowing in nanoseconds. */
    private static final long MAX_WAIT_MILLIS = TimeUnit.DAYS.toMillis(1);

    private final Leadership leader;
    private final GroupContext context;
    private final Applier applier;
    private final long term;
    private final TimerReporter reporter;

    private @Nullable ScheduledCommand<Payload> next;

    /** When to read the schedule although nothing is known to be due. */
    private long refreshNanos = NEVER;

    /** Whether a reading or a proposal is in flight. */
    private boolean busy;

    /** Whether {@link #next} has just been read on request. */
    private boolean confirmed;

    /** An attempt with an unknown outcome has been applied once this index has. */
    private long awaitedIndex;

    /** While many commands are due, slow readings leave half of the apply thread to others. */
    private long pausedUntilNanos = Long.MIN_VALUE;

    private long readCostNanos;

    // The latest attempt, how often it has run or failed in a row, and when it may be repeated.
    private @Nullable ScheduledCommand<Payload> attempted;
    private int runs;
    private int failures;
    private long repeatNanos;

    CommandScheduler(Leadership leader, Applier applier, long term) {
        this.leader = leader;
        this.context = leader.context();
        this.applier = applier;
        this.term = term;
        this.reporter = new TimerReporter(context);
        applier.followSchedule(
                new ScheduleReader(
                        term, context.clock(), reading -> leader.post(() -> onReading(reading))));
    }

    @Override
    public void stop() {
        applier.followSchedule(null);
        reporter.stop();
    }

    @Override
    public long run(long nowNanos) {
        boolean isConfirmed = confirmed;
        confirmed = false;
        if ((next == null && refreshNanos == NEVER) || busy || context.isClosing()) {
            return NEVER;
        }
        if (leader.core().appliedIndex() < awaitedIndex) {
            return nowNanos + leader.options().heartbeatInterval().toNanos();
        }
        long dueNanos = next == null ? NEVER : dueNanos(next, nowNanos);
        long readNanos = Math.max(Math.min(dueNanos, refreshNanos), pausedUntilNanos);
        if (isConfirmed && next != null && dueNanos <= nowNanos) {
            propose(next);
        } else if (readNanos <= nowNanos) {
            busy = true;
            applier.readSchedule();
        } else {
            return readNanos;
        }
        return NEVER;
    }

    private boolean leads() {
        CoreStatus core = leader.core();
        return core.role() == Role.LEADER && core.term() == term;
    }

    private long dueNanos(ScheduledCommand<Payload> command, long nowNanos) {
        long logMillis = leader.logMillis();
        if (command.dueMillis() > logMillis) {
            long waitMillis =
                    Math.min(command.dueMillis(), logMillis + MAX_WAIT_MILLIS) - logMillis;
            return nowNanos + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        }
        boolean repeats =
                attempted != null
                        && attempted.dueMillis() == command.dueMillis()
                        && attempted.command().equals(command.command());
        return repeats ? repeatNanos : nowNanos;
    }

    private void onReading(ScheduleReader.Reading reading) {
        next = reading.next();
        refreshNanos =
                reading.refreshNanos() == NEVER
                        ? NEVER
                        : Math.min(refreshNanos, reading.refreshNanos());
        readCostNanos = reading.costNanos();
        if (reading.requested()) {
            busy = false;
            confirmed = true;
        }
        if (reading.failure() != null) {
            // The cause may pass, as a lack of memory does, while no entry changes the state.
            refreshNanos =
                    Math.min(refreshNanos, context.clock().nanoTime() + MAX_STUCK_PAUSE_NANOS);
            reporter.readingFailed(reading.failure());
        } else {
            reporter.scheduled(next);
        }
    }

    private void propose(ScheduledCommand<Payload> command) {
        if (!command.equals(attempted)) {
            if (runs > 0) {
                reporter.progressed(command);
            }
            runs = 0;
            failures = 0;
        } else if (runs >= NORMAL_RUNS) {
            reporter.stuck(command, runs);
        }
        attempted = command;
        busy = true;
        Attempt attempt = new Attempt(command.dueMillis());
        NotDone refusal = leader.proposeCommand(command.command(), attempt);
        if (refusal != null) {
            reporter.refused(refusal);
            attempt.notDone(refusal);
        }
    }

    private void onApplied() {
        long now = context.clock().nanoTime();
        busy = false;
        failures = 0;
        runs++;
        repeatNanos = now + backoffNanos(runs - NORMAL_RUNS, MAX_STUCK_PAUSE_NANOS);
        refreshNanos = now;
        pausedUntilNanos = now + readCostNanos;
    }

    private void onFailed(boolean mayBeAppended) {
        busy = false;
        repeatNanos =
                context.clock().nanoTime() + backoffNanos(failures++, MAX_REFUSED_PAUSE_NANOS);
        if (mayBeAppended) {
            awaitedIndex = leader.core().lastIndex();
        }
    }

    private static long backoffNanos(int doublings, long maxNanos) {
        return Math.min(MIN_PAUSE_NANOS << Math.max(0, Math.min(doublings, 20)), maxNanos);
    }

    /** Receives the outcome of one proposal, on any thread. */
    private final class Attempt implements Completion {
        private final long dueMillis;
        private boolean ended;

        Attempt(long dueMillis) {
            this.dueMillis = dueMillis;
        }

        /**
         * Keeps the command from getting an early timestamp, from the clock of another leader or
         * from this one's after it has slewed back. Called on the core loop before each offer.
         */
        @Override
        public boolean isAbandoned() {
            return !leads() || leader.logMillis() < dueMillis;
        }

        @Override
        public void done(long index, Payload result) {
            end(CommandScheduler.this::onApplied);
        }

        @Override
        public void notDone(NotDone cause) {
            end(() -> onFailed(false));
        }

        @Override
        public void unknown(OutcomeUnknown cause) {
            end(() -> onFailed(true));
        }

        private void end(Runnable outcome) {
            leader.post(
                    () -> {
                        if (!ended) {
                            ended = true;
                            outcome.run();
                        }
                    });
        }
    }
}
