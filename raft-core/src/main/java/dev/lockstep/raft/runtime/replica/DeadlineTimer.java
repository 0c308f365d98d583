package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.spi.EventLoop;

/**
 * Wakes a replica at its earliest deadline. Deadlines usually move later; the existing timer then
 * fires early once and is set again. Confined to the core loop.
 */
final class DeadlineTimer {
    private final GroupTurn turn;
    private final Runnable wake;
    private long setNanos = Long.MAX_VALUE;
    private EventLoop.Cancellation set = () -> {};

    DeadlineTimer(GroupTurn turn, Runnable wake) {
        this.turn = turn;
        this.wake = wake;
    }

    void setFor(long deadlineNanos) {
        if (deadlineNanos < setNanos) {
            set.cancel();
            setNanos = deadlineNanos;
            set = turn.at(deadlineNanos, this::fire);
        }
    }

    void cancel() {
        set.cancel();
    }

    private void fire() {
        setNanos = Long.MAX_VALUE;
        set = () -> {}; // nothing left to cancel
        wake.run();
    }
}
