package dev.lockstep.raft.runtime.queue;

import dev.lockstep.raft.spi.EventLoop;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Runs the apply queues of several groups in turn on one loop. Thread-safe. */
public final class ApplyScheduler {
    /** The number of turns after which the loop may run its other tasks. */
    private static final int MAX_TURNS_PER_RUN = 16;

    private final ConcurrentLinkedQueue<ApplyQueue> due = new ConcurrentLinkedQueue<>();
    private volatile Worker worker;
    private final AtomicInteger turns = new AtomicInteger();

    /** The slow queue that is blocking others, or null. */
    private volatile @Nullable ApplyQueue blockedBy;

    /** Runs queues on one loop. It is replaced if that loop is blocked. */
    private final class Worker implements Runnable {
        final EventLoop loop;
        private final AtomicBoolean scheduled = new AtomicBoolean();

        /** The running queue, or null between turns. */
        private volatile @Nullable ApplyQueue running;

        Worker(EventLoop loop) {
            this.loop = loop;
        }

        void schedule() {
            if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
                loop.execute(this);
            }
        }

        private synchronized @Nullable ApplyQueue takeNext() {
            ApplyQueue next = worker == this ? due.poll() : null;
            running = next;
            return next;
        }

        /** Excludes {@link #takeNext}, so that no other queue can be left behind on this loop. */
        synchronized boolean replaceWhileRunning(ApplyQueue queue, Worker next) {
            if (running != queue) {
                return false;
            }
            worker = next;
            return true;
        }

        @Override
        public void run() {
            scheduled.set(false);
            try {
                for (int ran = 0; ran < MAX_TURNS_PER_RUN; ran++) {
                    ApplyQueue next = takeNext();
                    if (next == null) {
                        break;
                    }
                    next.run();
                    turns.incrementAndGet();
                    if (next.hadLongTurn()) {
                        break; // so that a busy loop responds to its stall probe
                    }
                }
            } finally {
                running = null;
                if (!due.isEmpty()) {
                    worker.schedule();
                }
            }
        }
    }

    ApplyScheduler(EventLoop loop) {
        worker = new Worker(loop);
    }

    /** Adds a queue that has tasks. A call to {@link #wake} must follow. */
    void add(ApplyQueue queue) {
        due.add(queue);
    }

    void wake() {
        worker.schedule();
    }

    /** Returns the number of completed turns, which may overflow. */
    int turns() {
        return turns.get();
    }

    public EventLoop loop() {
        return worker.loop;
    }

    /** Returns the running queue, or null. */
    @Nullable ApplyQueue running() {
        return worker.running;
    }

    void blockedBy(@Nullable ApplyQueue queue) {
        blockedBy = queue;
    }

    @Nullable ApplyQueue blockedBy() {
        return blockedBy;
    }

    boolean hasWaiting() {
        return !due.isEmpty();
    }

    boolean isIdle() {
        return !hasWaiting() && running() == null;
    }

    /**
     * Moves the waiting queues to another loop, and returns true, if the given queue still runs on
     * the old one.
     */
    boolean moveAwayFrom(ApplyQueue blocking, EventLoop other) {
        Worker next = new Worker(other);
        boolean moved = worker.replaceWhileRunning(blocking, next);
        if (moved) {
            next.schedule();
        }
        return moved;
    }
}
