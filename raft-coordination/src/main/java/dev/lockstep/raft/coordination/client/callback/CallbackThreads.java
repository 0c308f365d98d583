package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.coordination.client.callback.CallbackSource.Kind;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.spi.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs callbacks on one active thread, and replaces that thread when a callback blocks it.
 *
 * <p>Short callbacks therefore never overlap, and only a blocked callback costs a thread. A
 * supervisor thread finds those. It counts its own ticks instead of reading a clock, so that a
 * pause of the process is not blamed on a callback. All threads end when idle. The state is guarded
 * by this.
 */
final class CallbackThreads implements Callbacks {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);
    private static final int THREADS_PER_KIND = 256;
    private static final long HANG_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long MIN_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int TICKS_UNTIL_BLOCKED = 4;

    private final String name;
    private final long hangNanos;
    private final CallbackQueue queue;
    private final Map<Thread, RunningCallback> running = new HashMap<>();
    private @Nullable Thread active;
    private @Nullable Thread supervisor;
    private boolean supervisorIsIdle;
    private boolean startedSinceTick;
    private boolean closed;

    /** Halves with each replacement, so that a series of blocked callbacks is passed quickly. */
    private long tickNanos = TICK_NANOS;

    private long sinceReplacementNanos;

    CallbackThreads(String name) {
        this(name, THREADS_PER_KIND, HANG_NANOS);
    }

    CallbackThreads(String name, int threadsPerKind, long hangNanos) {
        this.name = "lockstep-" + name;
        this.hangNanos = hangNanos;
        queue = new CallbackQueue(threadsPerKind);
    }

    @Override
    public synchronized void execute(CallbackSource source, Runnable task) {
        queue.add(source, task);
        wake();
    }

    @Override
    public synchronized boolean prepareToWait(@Nullable CallbackSource source) {
        RunningCallback current = running.get(Thread.currentThread());
        if (current == null) {
            return true;
        }
        if (current.source.equals(source)) {
            return false;
        }
        if (Thread.currentThread().equals(active)) {
            if (current.source.kind == Kind.FUTURE && queue.isFull(Kind.FUTURE)) {
                return false;
            }
            active = null;
            wake();
        }
        return true;
    }

    @Override
    public synchronized void close() {
        closed = true;
        LockSupport.unpark(active);
    }

    private void wake() {
        if (queue.peek() == null) {
            return;
        }
        if (supervisor == null) {
            supervisor = start(name + "-supervisor", this::supervise);
        }
        if (active == null) {
            active = start(name, this::work);
        } else if (!running.containsKey(active)) {
            LockSupport.unpark(active);
        }
    }

    private static @Nullable Thread start(String name, Runnable body) {
        Thread thread = new Thread(null, body, name, 0, false);
        thread.setDaemon(true);
        try {
            thread.start();
            return thread;
        } catch (OutOfMemoryError e) {
            // The tasks stay queued, and the next tick or task tries again.
            LOG.warn("Cannot start thread {}, so callbacks are delayed: {}", name, e.toString());
            return null;
        }
    }

    private void work() {
        Thread self = Thread.currentThread();
        while (runNext(self)) {
            /* Each task has its own frame, so an idle thread retains none. */
        }
    }

    private boolean runNext(Thread self) {
        CallbackQueue.Task task = awaitTask(self);
        if (task == null) {
            return false;
        }
        try {
            task.action().run();
        } catch (Throwable e) {
            LOG.error("A coordination callback failed", LogText.escapeMessages(e));
        } finally {
            finish(self, task.source());
        }
        return true;
    }

    private synchronized void finish(Thread self, CallbackSource source) {
        running.remove(self);
        queue.finish(source);
        if (active == null) {
            active = self;
        } else if (!self.equals(active)) {
            wake();
        }
    }

    private CallbackQueue.@Nullable Task awaitTask(Thread self) {
        long sinceNanos = Clock.SYSTEM.nanoTime();
        while (true) {
            boolean unused = Thread.interrupted(); // meant for an earlier callback
            synchronized (this) {
                if (!self.equals(active)) {
                    return null;
                }
                CallbackQueue.Task task = queue.start();
                if (task != null) {
                    running.put(self, new RunningCallback(task.source(), self));
                    startedSinceTick = true;
                    wakeSupervisor();
                    return task;
                }
                if (closed || Clock.SYSTEM.nanoTime() - sinceNanos >= IDLE_NANOS) {
                    active = null;
                    if (running.isEmpty()) {
                        LockSupport.unpark(supervisor);
                    }
                    return null;
                }
            }
            LockSupport.parkNanos(this, IDLE_NANOS);
        }
    }

    private void wakeSupervisor() {
        if (supervisorIsIdle) {
            supervisorIsIdle = false;
            LockSupport.unpark(supervisor);
        }
    }

    private void supervise() {
        HangLog log = new HangLog(hangNanos);
        while (true) {
            long sleepNanos;
            List<RunningCallback> observed;
            synchronized (this) {
                replaceIfBlocked();
                observed = List.copyOf(running.values());
                boolean noWork = observed.isEmpty() && queue.peek() == null;
                if (noWork && active == null) {
                    supervisor = null;
                    return;
                }
                supervisorIsIdle = noWork && !startedSinceTick;
                startedSinceTick = false;
                sleepNanos = supervisorIsIdle ? IDLE_NANOS : tickNanos;
            }
            boolean unused = Thread.interrupted();
            LockSupport.parkNanos(this, sleepNanos);
            log.tick(stillRunning(observed), sleepNanos);
        }
    }

    private synchronized List<RunningCallback> stillRunning(List<RunningCallback> observed) {
        return observed.stream().filter(each -> each.equals(running.get(each.thread))).toList();
    }

    private void replaceIfBlocked() {
        RunningCallback current = running.get(active);
        sinceReplacementNanos += tickNanos;
        if (current != null && current.ticks() >= TICKS_UNTIL_BLOCKED) {
            active = null;
            sinceReplacementNanos = 0;
            tickNanos = Math.max(MIN_TICK_NANOS, tickNanos / 2);
        }
        if (queue.peek() == null || sinceReplacementNanos > TICKS_UNTIL_BLOCKED * TICK_NANOS) {
            tickNanos = TICK_NANOS;
        }
        wake();
    }
}
