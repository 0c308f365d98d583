package dev.lockstep.raft.runtime.queue;

import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Workers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The threads that run a host's prepared queries. A thread is started when a query finds none idle.
 * One group may use only part of the shared threads, and groups take turns. A group with no running
 * query goes first, and gets a spare thread if other groups hold all shared ones. Thread-safe.
 */
public final class QueryLoops {
    private static final Logger LOG = Loggers.of(QueryLoops.class);

    private static final int MIN_LOOPS_PER_GROUP = 4;

    /** The number of groups that can use their full share at once. */
    private static final int SHARES = 4;

    /** As many as there are threads to isolate slow state machines. */
    private static final int SPARE_LOOPS = 64;

    private final Workers workers;
    private final int loopsPerGroup;
    private final List<EventLoop> loops = new ArrayList<>();
    private final Deque<EventLoop> idle = new ArrayDeque<>();

    /** The groups that have queued tasks and no running one, in order of their turns. */
    private final Set<GroupQueue> starved = new LinkedHashSet<>();

    /** The other groups that have queued tasks. */
    private final Set<GroupQueue> served = new LinkedHashSet<>();

    private int running;
    private boolean startFailureLogged;
    private boolean closed;

    /** One group's tasks, and how many of them it may have in flight. */
    public final class Share {
        /** Null until used, to keep idle groups small. */
        private @Nullable GroupTasks tasks;

        private Share() {}

        /** Returns the executor of the group's queries. Thread-safe. */
        public synchronized GroupTasks tasks() {
            if (tasks == null) {
                GroupQueue group = new GroupQueue();
                tasks = new GroupTasks(task -> execute(group, task));
            }
            return tasks;
        }

        /** Returns how many of the group's queries may run at once. */
        public int limit() {
            return loopsPerGroup;
        }
    }

    private static final class GroupQueue {
        /** Null until the first task. */
        private @Nullable Deque<Runnable> tasks;

        int running;

        Deque<Runnable> tasks() {
            if (tasks == null) {
                tasks = new ArrayDeque<>();
            }
            return tasks;
        }
    }

    private record Task(GroupQueue group, Runnable work) {}

    public QueryLoops(Workers workers, int applyThreads) {
        this.workers = workers;
        this.loopsPerGroup = Math.max(MIN_LOOPS_PER_GROUP, applyThreads);
    }

    public static String name(int number) {
        return "query-" + number;
    }

    public int maxLoops() {
        return SHARES * loopsPerGroup + SPARE_LOOPS;
    }

    Share share() {
        return new Share();
    }

    private synchronized void execute(GroupQueue group, Runnable work) {
        if (closed) {
            throw new RejectedExecutionException("the host is closed");
        }
        if (idle.isEmpty() && (group.running == 0 || hasSharedLoop())) {
            EventLoop started = startLoop();
            if (started != null) {
                idle.push(started);
            }
        }
        group.tasks().addLast(work);
        enqueue(group);
        Task task = idle.isEmpty() ? null : take();
        if (task != null) {
            EventLoop loop = idle.pop();
            loop.execute(() -> drain(loop, task));
        }
    }

    private boolean hasSharedLoop() {
        return running < SHARES * loopsPerGroup;
    }

    private void enqueue(GroupQueue group) {
        if (group.tasks().isEmpty()) {
            return;
        }
        if (group.running == 0) {
            served.remove(group);
            starved.add(group);
        } else {
            served.add(group);
        }
    }

    /** Returns the task whose turn it is, or null if none may run. */
    private @Nullable Task take() {
        Set<GroupQueue> groups = starved.isEmpty() && hasSharedLoop() ? served : starved;
        if (groups.isEmpty()) {
            return null;
        }
        GroupQueue group = groups.iterator().next();
        groups.remove(group);
        Task task = new Task(group, group.tasks().removeFirst());
        group.running++;
        running++;
        enqueue(group);
        return task;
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

    private void drain(EventLoop loop, Task first) {
        for (Task task = first; task != null; task = next(loop, task.group())) {
            task.work().run();
            Thread.interrupted(); // a flag that one query left set must not fail the next
        }
    }

    private synchronized @Nullable Task next(EventLoop loop, GroupQueue finished) {
        finished.running--;
        running--;
        enqueue(finished);
        Task task = take();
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
