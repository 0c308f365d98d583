package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets all leaders with the same deadline, such as that of their heartbeats, share one timer of the
 * event loop. The deadlines are near, so nothing is ever cancelled. Confined to the core loop.
 */
final class SharedTimers {
    private final CoreLoop loop;
    private final Map<Long, List<DeadlineTimer>> byDeadline = new HashMap<>();

    SharedTimers(CoreLoop loop) {
        this.loop = loop;
    }

    void add(long deadlineNanos, DeadlineTimer timer) {
        List<DeadlineTimer> due = byDeadline.get(deadlineNanos);
        if (due == null) {
            due = new ArrayList<>();
            byDeadline.put(deadlineNanos, due);
            EventLoop.Cancellation unused = loop.at(deadlineNanos, () -> fire(deadlineNanos));
        }
        due.add(timer);
    }

    private void fire(long deadlineNanos) {
        List<DeadlineTimer> due = byDeadline.remove(deadlineNanos);
        if (due != null) {
            due.forEach(timer -> timer.reached(deadlineNanos));
        }
    }
}
