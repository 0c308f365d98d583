package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateMachine;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks a leader's state machine for its next scheduled command, during one term. It reports only
 * changes, so a state machine without timers causes no work on the core loop. Confined to the apply
 * queue.
 */
public final class ScheduleReader {
    /** The pause after a slow call, as a multiple of its cost. It leaves 95% for commands. */
    private static final int PAUSE_FACTOR = 19;

    /** A faster call costs less than the wakeup that postponing it would need. */
    private static final long CHEAP_NANOS = 2_000;

    /**
     * The state machine's latest answer.
     *
     * @param next null if nothing is scheduled, or if the call threw {@code failure}
     * @param refreshNanos when to ask again, or {@code Long.MAX_VALUE} if the answer is current
     * @param costNanos how long a call takes
     * @param requested whether this is the response to {@link Applier#readSchedule}
     */
    public record Reading(
            @Nullable ScheduledCommand<Payload> next,
            @Nullable Throwable failure,
            long refreshNanos,
            long costNanos,
            boolean requested) {}

    private final long term;
    private final Clock clock;
    private final Consumer<Reading> listener;

    private @Nullable ScheduledCommand<Payload> next;
    private @Nullable Throwable failure;

    /** Whether entries have been applied since the last call. */
    private boolean stale;

    private long readNanos;
    private long lastCostNanos;

    /** The lower of the last two costs, so that one pause of the JVM delays no timer. */
    private long costNanos;

    /** Creates a reader whose listener is called on the apply thread. */
    public ScheduleReader(long term, Clock clock, Consumer<Reading> listener) {
        this.term = term;
        this.clock = clock;
        this.listener = listener;
    }

    /** Follows a batch whose last entry has the given term. */
    void applied(StateMachine machine, long entryTerm, long nowNanos) {
        if (entryTerm != term) {
            return; // an entry of an earlier term that is still to come may be the command
        }
        long resumeNanos = readNanos + PAUSE_FACTOR * costNanos;
        if (costNanos < CHEAP_NANOS || nowNanos - resumeNanos >= 0) {
            ScheduledCommand<Payload> before = next;
            boolean failedBefore = failure != null;
            boolean wasStale = stale;
            read(machine, nowNanos);
            if (wasStale || failedBefore != (failure != null) || !Objects.equals(before, next)) {
                report(Long.MAX_VALUE, false);
            }
        } else if (!stale) {
            stale = true;
            report(resumeNanos, false);
        }
    }

    /** Reports the answer for the current state. */
    void refresh(StateMachine machine) {
        if (stale || failure != null) {
            read(machine, clock.nanoTime());
        }
        report(Long.MAX_VALUE, true);
    }

    boolean hasFailed() {
        return failure != null;
    }

    private void read(StateMachine machine, long startNanos) {
        try {
            next = machine.nextScheduledPayload();
            failure = null;
        } catch (Throwable e) { // as with a query, no state has changed
            next = null;
            failure = e;
        }
        stale = false;
        readNanos = clock.nanoTime();
        costNanos = Math.min(lastCostNanos, readNanos - startNanos);
        lastCostNanos = readNanos - startNanos;
    }

    private void report(long refreshNanos, boolean requested) {
        listener.accept(new Reading(next, failure, refreshNanos, costNanos, requested));
    }
}
