package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.spi.EventLoop;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * A group's long timers. They are cancelled together, because each keeps the group and its state
 * machine reachable. Confined to the core loop.
 */
final class GroupTimers {
    private final CoreLoop loop;
    private final Set<Timer> pending = new LinkedHashSet<>();

    GroupTimers(CoreLoop loop) {
        this.loop = loop;
    }

    private final class Timer implements EventLoop.Cancellation {
        private final EventLoop.Cancellation scheduled;

        Timer(long deadlineNanos, Runnable task) {
            scheduled =
                    loop.at(
                            deadlineNanos,
                            () -> {
                                if (pending.remove(this)) {
                                    task.run();
                                }
                            });
        }

        @Override
        public void cancel() {
            pending.remove(this);
            scheduled.cancel();
        }
    }

    EventLoop.Cancellation after(long delayNanos, Runnable task) {
        Timer timer = new Timer(loop.clock().nanoTime() + delayNanos, task);
        pending.add(timer);
        return timer;
    }

    void cancelAll() {
        pending.forEach(timer -> timer.scheduled.cancel());
        pending.clear();
    }
}
