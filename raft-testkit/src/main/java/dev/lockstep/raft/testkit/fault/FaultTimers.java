package dev.lockstep.raft.testkit.fault;

import dev.lockstep.raft.testkit.engine.VirtualTime;

/** Schedules the later steps of faults, such as their end, until healing cancels them all. */
public final class FaultTimers {
    private final VirtualTime time;
    private boolean cancelled;

    public FaultTimers(VirtualTime time) {
        this.time = time;
    }

    /** Cancels all pending and future actions. */
    void cancelAll() {
        cancelled = true;
    }

    public boolean isCancelled() {
        return cancelled;
    }

    /** Runs an action after a delay unless it has been cancelled. */
    public void schedule(long nanos, String what, Runnable action) {
        time.after(
                nanos,
                what,
                () -> {
                    if (!cancelled) {
                        action.run();
                    }
                });
    }
}
