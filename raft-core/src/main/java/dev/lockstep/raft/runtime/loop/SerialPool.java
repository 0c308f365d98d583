package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the tasks of many lanes on a few loops. A lane's tasks run in order and one at a time, on
 * any loop that is free, so a stuck task blocks only its own lane and one loop. The lanes take
 * turns, task by task. Thread-safe.
 */
public final class SerialPool {
    private static final Logger LOG = Loggers.of(SerialPool.class);

    private final IntFunction<EventLoop> newLoop;
    private final List<EventLoop> loops = new CopyOnWriteArrayList<>();
    private final BitSet busyLoops = new BitSet();

    /** The queued tasks of each lane that is running or ready. */
    private final Map<Lane, ArrayDeque<Runnable>> tasks = new HashMap<>();

    /** The lanes that wait for a loop. */
    private final ArrayDeque<Lane> ready = new ArrayDeque<>();

    /** How many loops may run at once. */
    private int width;

    private boolean isFixed;

    /**
     * Starts the loops.
     *
     * @param newLoop starts the loop with a given number
     */
    public SerialPool(int width, IntFunction<EventLoop> newLoop) {
        this.width = width;
        this.newLoop = newLoop;
        for (int i = 0; i < width; i++) {
            loops.add(newLoop.apply(i));
        }
    }

    /** Returns the loops that were started, which the caller closes. */
    public List<EventLoop> loops() {
        return loops;
    }

    /** Keeps {@link #loops} from growing. */
    public synchronized void stopGrowing() {
        isFixed = true;
    }

    /** Changes the number of loops that may run, to replace one that is stuck. */
    public void widen(int change) {
        int loop;
        synchronized (this) {
            width += change;
            if (isFixed) {
                return;
            }
            if (loops.size() < width) {
                addLoop();
            }
            loop = ready.isEmpty() ? -1 : takeLoop();
        }
        if (loop >= 0) {
            start(loop);
        }
    }

    private void addLoop() {
        try {
            loops.add(newLoop.apply(loops.size()));
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.warn("Cannot replace a stuck thread; raise the thread limit of this process", e);
        }
    }

    /** Returns a new lane, which the pool does not retain while it is idle. */
    public Executor newLane() {
        return new Lane();
    }

    /** Returns a lane for long tasks, each of which adds a loop while it runs. */
    Executor newLongLane() {
        Executor lane = newLane();
        return task ->
                lane.execute(
                        () -> {
                            widen(1);
                            try {
                                task.run();
                            } finally {
                                widen(-1);
                            }
                        });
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
        return takeLoop();
    }

    private int takeLoop() {
        int loop = busyLoops.nextClearBit(0);
        if (loop == loops.size() || busyLoops.cardinality() >= width) {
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
        Lane lane = busyLoops.cardinality() > width ? null : ready.poll();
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
