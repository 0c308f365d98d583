package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.spi.EventLoop;
import org.jspecify.annotations.Nullable;

/**
 * Wakes a replica at its earliest deadline. Deadlines usually move later; the existing timer then
 * fires early once and is set again. Confined to the core loop.
 */
public final class DeadlineTimer extends GroupTurn.Task {
    private final Runnable wake;
    private final CoreLoop loop;
    private long setNanos = Long.MAX_VALUE;

    /** Null unless this replica has a timer of its own on the event loop. */
    private EventLoop.@Nullable Cancellation own;

    public DeadlineTimer(Runnable wake, GroupTurn turn) {
        super(turn);
        this.wake = wake;
        this.loop = turn.loop();
    }

    /**
     * Ensures a wakeup no later than the deadline.
     *
     * @param isHeartbeat whether the other leaders of the loop have the same deadline
     */
    public void setFor(long deadlineNanos, boolean isHeartbeat) {
        if (deadlineNanos < setNanos) {
            cancel();
            setNanos = deadlineNanos;
            if (isHeartbeat) {
                loop.sharedTimers().add(deadlineNanos, this);
            } else {
                own = loop.at(deadlineNanos, this);
            }
        }
    }

    /** Schedules the wakeup, unless another deadline has replaced this one. */
    void reached(long deadlineNanos) {
        if (deadlineNanos == setNanos) {
            run();
        }
    }

    public void cancel() {
        if (own != null) {
            own.cancel();
            own = null;
        }
    }

    @Override
    public void perform() {
        setNanos = Long.MAX_VALUE;
        cancel(); // an earlier deadline may have been set since this wakeup was queued
        wake.run();
    }
}
