package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Event;

/**
 * Wakes a leader that must send its deferred appends. That deadline moves with every commit, so a
 * timer that fires early is set again without giving the replica a turn. Confined to the core loop.
 */
public final class DeferralTimer extends GroupTurn.Task implements SharedTimers.Listener {
    // Deadlines are rounded up to a multiple of about 1 to 4 ms, so that many groups share them.
    private static final long MIN_STEP_NANOS = 1 << 20;
    private static final long MAX_STEP_NANOS = 1 << 22;

    /** The rounding adds at most the wait divided by this, unless the wait is short. */
    private static final int STEPS_PER_WAIT = 4;

    private final CoreDriver driver;
    private final SharedTimers timers;
    private long wantedNanos = CoreStatus.NO_DEADLINE;
    private long setNanos = CoreStatus.NO_DEADLINE;

    public DeferralTimer(CoreDriver driver, GroupTurn turn) {
        super(turn);
        this.driver = driver;
        this.timers = turn.loop().sharedTimers();
    }

    /** Replaces the deadline, which may be {@link CoreStatus#NO_DEADLINE}. */
    public void setFor(long deadlineNanos, long nowNanos) {
        wantedNanos = deadlineNanos;
        if (deadlineNanos < setNanos) {
            long share = Long.highestOneBit((deadlineNanos - nowNanos) / STEPS_PER_WAIT);
            long step = Math.max(MIN_STEP_NANOS, Math.min(MAX_STEP_NANOS, share));
            long rounded = (deadlineNanos + step - 1) & -step;
            if (rounded < setNanos) {
                setNanos = rounded;
                timers.add(rounded, this);
            }
        }
    }

    @Override
    public void reached(long deadlineNanos) {
        if (deadlineNanos == setNanos) {
            setNanos = CoreStatus.NO_DEADLINE;
            if (wantedNanos <= deadlineNanos) {
                run();
            } else {
                setFor(wantedNanos, deadlineNanos);
            }
        }
    }

    @Override
    public void perform() {
        driver.step(Event.Wake.INSTANCE);
    }
}
