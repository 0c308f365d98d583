package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Workers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The threads that run a host's prepared queries. A thread is started when a query finds none idle.
 * One group may use only part of them, so that its queries cannot block other groups. Thread-safe.
 */
public final class QueryLoops {
    private static final Logger LOG = Loggers.of(QueryLoops.class);

    private static final int MIN_LOOPS_PER_GROUP = 4;

    /** The number of groups that can use their full share at once. */
    private static final int SHARES = 4;

    private final Workers workers;
    private final int loopsPerGroup;
    private final List<EventLoop> loops = new ArrayList<>();
    private final Deque<EventLoop> idle = new ArrayDeque<>();
    private final Deque<Runnable> queued = new ArrayDeque<>();
    private boolean startFailureLogged;
    private boolean closed;

    /** One group's tasks, and how many of them it may have in flight. */
    public record Share(GroupTasks tasks, int limit) {}

    public QueryLoops(Workers workers, int applyThreads) {
        this.workers = workers;
        this.loopsPerGroup = Math.max(MIN_LOOPS_PER_GROUP, applyThreads);
    }

    public static String name(int number) {
        return "query-" + number;
    }

    public int maxLoops() {
        return SHARES * loopsPerGroup;
    }

    Share share() {
        return new Share(new GroupTasks(this::execute), loopsPerGroup);
    }

    private synchronized void execute(Runnable task) {
        if (closed) {
            throw new RejectedExecutionException("the host is closed");
        }
        EventLoop loop = idle.isEmpty() ? startLoop() : idle.pop();
        if (loop == null) {
            queued.addLast(task);
        } else {
            loop.execute(() -> drain(loop, task));
        }
    }

    /** Returns null if the task must wait for a busy loop instead. */
    private @Nullable EventLoop startLoop() {
        if (loops.size() == maxLoops()) {
            return null;
        }
        try {
            EventLoop loop = workers.loop(name(loops.size()));
            loops.add(loop);
            return loop;
        } catch (RuntimeException | OutOfMemoryError e) {
            String problem = "cannot start a query thread; raise the thread limit of this process";
            if (loops.isEmpty()) {
                throw new RejectedExecutionException(problem, e);
            }
            if (!startFailureLogged) {
                startFailureLogged = true;
                Throwables.log(LOG, "Queries wait for a busy thread: {}", problem, e);
            }
            return null;
        }
    }

    private void drain(EventLoop loop, Runnable first) {
        for (Runnable task = first; task != null; task = next(loop)) {
            task.run();
            Thread.interrupted(); // a flag that one query left set must not fail the next
        }
    }

    private synchronized @Nullable Runnable next(EventLoop loop) {
        Runnable task = queued.pollFirst();
        if (task == null) {
            idle.push(loop);
        }
        return task;
    }

    public synchronized boolean inLoop() {
        return loops.stream().anyMatch(EventLoop::inLoop);
    }

    /** Rejects further tasks, and waits for the given loop if it was started. */
    public void close(int number) {
        EventLoop loop;
        synchronized (this) {
            closed = true;
            if (number >= loops.size()) {
                return;
            }
            loop = loops.get(number);
        }
        loop.close();
    }
}
