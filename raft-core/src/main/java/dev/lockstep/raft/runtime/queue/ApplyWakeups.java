package dev.lockstep.raft.runtime.queue;

import java.util.ArrayList;
import java.util.List;

/**
 * Wakes each apply thread once per batch of a core loop, however many groups have work for it.
 * Confined to that loop.
 */
public final class ApplyWakeups {
    private final List<ApplyScheduler> pending = new ArrayList<>();

    void add(ApplyScheduler scheduler) {
        if (!pending.contains(scheduler)) {
            pending.add(scheduler);
        }
    }

    /** Wakes the threads whose queues were started since the last call. */
    public void flush() {
        while (!pending.isEmpty()) {
            pending.remove(pending.size() - 1).wake();
        }
    }
}
