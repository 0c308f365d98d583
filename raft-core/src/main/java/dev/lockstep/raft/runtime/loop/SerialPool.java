package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of many lanes on a few loops. A lane's tasks run in order and one at a time, on
 * any loop that is free, so a stuck task blocks only its own lane and one loop. The lanes take
 * turns, task by task. Thread-safe.
 */
public final class SerialPool {
    private final List<EventLoop> loops;
    private final BitSet busyLoops = new BitSet();

    /** The queued tasks of each lane that is running or ready. */
    private final Map<Lane, ArrayDeque<Runnable>> tasks = new HashMap<>();

    /** The lanes that wait for a loop. */
    private final ArrayDeque<Lane> ready = new ArrayDeque<>();

    public SerialPool(List<EventLoop> loops) {
        this.loops = List.copyOf(loops);
    }

    /** Returns a new lane, which the pool does not retain while it is idle. */
    public Executor newLane() {
        return new Lane();
    }

    private final class Lane implements Executor {
        @Override
        public void execute(Runnable task) {
            int loop = add(this, task);
            if (loop >= 0) {
                start(loop);
            }
        }
    }

    private record Work(Lane lane, ArrayDeque<Runnable> queue, Runnable task) {}

    /** Returns the loop that the caller must start, or -1. */
    private synchronized int add(Lane lane, Runnable task) {
        ArrayDeque<Runnable> queue = tasks.get(lane);
        if (queue != null) {
            queue.add(task);
            return -1;
        }
        tasks.put(lane, new ArrayDeque<>(List.of(task)));
        ready.add(lane);
        int loop = busyLoops.nextClearBit(0);
        if (loop == loops.size()) {
            return -1;
        }
        busyLoops.set(loop);
        return loop;
    }

    private void start(int loop) {
        loops.get(loop).execute(() -> drain(loop));
    }

    private void drain(int loop) {
        for (Work work = next(loop); work != null; work = next(loop)) {
            try {
                work.task().run();
            } catch (Throwable e) { // the loop reports it
                finish(work);
                start(loop);
                throw e;
            }
            finish(work);
        }
    }

    private synchronized @Nullable Work next(int loop) {
        Lane lane = ready.poll();
        if (lane == null) {
            busyLoops.clear(loop);
            return null;
        }
        ArrayDeque<Runnable> queue = Objects.requireNonNull(tasks.get(lane));
        return new Work(lane, queue, queue.remove());
    }

    private synchronized void finish(Work work) {
        if (work.queue().isEmpty()) {
            tasks.remove(work.lane());
        } else {
            ready.add(work.lane());
        }
    }
}
