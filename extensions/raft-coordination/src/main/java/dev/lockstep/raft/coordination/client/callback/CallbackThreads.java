package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.coordination.client.callback.CallbackSource.Kind;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.spi.Clock;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs callbacks one at a time on one thread, and takes another thread only if a callback blocks.
 *
 * <p>A callback is exclusive when it starts: no other starts before it returns. It ceases to be so
 * when it waits for a future of its client, or when it is slow and the {@link OverlapPolicy} passes
 * it. Until then, only a future that a thread waits for may overtake a slow callback.
 *
 * <p>A supervisor thread finds slow callbacks. It counts its own ticks instead of reading a clock,
 * so that a pause of the process is not blamed on a callback. Idle threads end unless they hold a
 * lock. The state is guarded by this.
 *
 * <p>This bounds how long one callback blocks the others. {@code CallbackThreadsTest} and {@code
 * CallbackOverlapTest} assert the effect.
 */
final class CallbackThreads implements Callbacks {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);
    private static final int THREADS_PER_KIND = 256;

    /** The default proposal timeout. */
    private static final long HANG_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long MIN_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int TICKS_UNTIL_SLOW = 4;
    private static final long SLOW_NANOS = TICKS_UNTIL_SLOW * TICK_NANOS;

    private final String name;
    private final OverlapPolicy policy;
    private final long hangNanos;
    private final long idleNanos;
    private final CallbackQueue queue;
    private final DelayLog delays;
    private final Set<RunningCallback> running = new HashSet<>();

    /** Each callback after the first has overtaken the earlier ones. */
    private final List<RunningCallback> exclusive = new ArrayList<>();

    private final List<CallbackThread> idle = new ArrayList<>();
    private long threadsStarted;
    private @Nullable Thread supervisor;
    private boolean supervisorIsIdle;
    private boolean startedSinceTick;
    private boolean warnedOfLock;
    private boolean closed;
    private Executor later = task -> {};
    private Consumer<Thread> starter = Thread::start;
    private boolean retryIsDue;

    /** Halves with each callback that is passed, so that a series of them is passed quickly. */
    private long tickNanos = TICK_NANOS;

    private long sincePassingNanos;
    private long delayedNanos;

    CallbackThreads(String name, OverlapPolicy policy) {
        this(name, policy, THREADS_PER_KIND, HANG_NANOS, IDLE_NANOS);
    }

    CallbackThreads(
            String name, OverlapPolicy policy, int threadsPerKind, long hangNanos, long idleNanos) {
        this.name = "lockstep-" + name;
        this.policy = policy;
        this.hangNanos = hangNanos;
        this.idleNanos = idleNanos;
        queue = new CallbackQueue(threadsPerKind);
        delays = new DelayLog(policy);
    }

    /** Sets where to try again after not even the supervisor could be started. */
    synchronized CallbackThreads retrying(Executor later, Consumer<Thread> starter) {
        this.later = later;
        this.starter = starter;
        return this;
    }

    @Override
    public void execute(CallbackSource source, Runnable task) {
        PlatformThread.run(() -> add(source, task));
    }

    private synchronized void add(CallbackSource source, Runnable task) {
        // A watch that yields with events left has made them wait through all of its turns.
        RunningCallback caller = CallbackThread.currentCallback();
        queue.add(
                source,
                task,
                caller != null && caller.source.equals(source) ? caller.waitedNanos : 0);
        if (exclusive.isEmpty() || (mayBeOvertaken() && overtakes(source))) {
            startNext();
        }
    }

    @Override
    public boolean prepareToWait(CallbackSource source) {
        RunningCallback current = CallbackThread.currentCallback();
        return current == null || prepareToWait(current, source);
    }

    private synchronized boolean prepareToWait(RunningCallback current, CallbackSource source) {
        if (!running.contains(current)) {
            return true;
        }
        if (current.source.equals(source) && source.kind != Kind.FUTURE) {
            return false;
        }
        if (exclusive.contains(current)) {
            if (current.source.kind == Kind.FUTURE && queue.isFull(Kind.FUTURE)) {
                return false;
            }
            exclusive.remove(current);
            startNext();
        }
        return true;
    }

    @Override
    public void countHolds(long maxHoldNanos, int change) {
        delays.countHolds(maxHoldNanos, change);
    }

    @Override
    public synchronized long delayedNanos() {
        return delayedNanos;
    }

    @Override
    public synchronized void close() {
        closed = true;
        idle.forEach(LockSupport::unpark);
    }

    private void startNext() {
        CallbackQueue.Task task =
                exclusive.isEmpty()
                        ? queue.peek()
                        : mayBeOvertaken() ? queue.peekFuture(this::overtakes) : null;
        if (task == null) {
            return;
        }
        if (supervisor == null) {
            supervisor = start(new Thread(null, this::supervise, name + "-supervisor", 0, false));
        }
        CallbackThread thread = takeThread();
        if (thread == null) {
            retryLater();
            return;
        }
        queue.start(task);
        RunningCallback overtaken = exclusive.isEmpty() ? null : exclusive.get(0);
        if (overtaken != null && !task.source().awaitedWithoutStages) {
            policy.overlaps(overtaken, "may be waiting for a call that it has made");
        }
        RunningCallback callback =
                new RunningCallback(task, queue.waitedNanos(task), thread, overtaken);
        delays.waited(callback.source, callback.waitedNanos);
        running.add(callback);
        exclusive.add(callback);
        thread.current = callback;
        if (!thread.equals(Thread.currentThread())) {
            LockSupport.unpark(thread);
        }
        startedSinceTick = true;
        if (supervisorIsIdle) {
            supervisorIsIdle = false;
            LockSupport.unpark(supervisor);
        }
    }

    private void retryLater() {
        if (supervisor == null && !retryIsDue) {
            retryIsDue = true;
            try {
                later.execute(this::retry);
            } catch (OutOfMemoryError atThreadLimit) {
                // The timer is set, and fires when its loop gets a thread.
            }
        }
    }

    private synchronized void retry() {
        retryIsDue = false;
        startNext();
    }

    private boolean mayBeOvertaken() {
        return policy.allowsOvertaking()
                && exclusive.get(exclusive.size() - 1).runningNanos() >= SLOW_NANOS;
    }

    /**
     * Returns whether the source may overtake the slow callback. A wait through {@code allOf} or a
     * latch shows only in what the thread is parked on.
     */
    private boolean overtakes(CallbackSource source) {
        RunningCallback slow = exclusive.get(0);
        return source.awaitedWithoutStages
                || (slow.origin.equals(source.origin) && slow.awaitsCompletion());
    }

    private @Nullable CallbackThread takeThread() {
        CallbackThread best = null;
        for (CallbackThread thread : idle) {
            if (best == null || thread.isPreferredTo(best)) {
                best = thread;
            }
        }
        if (best == null) {
            return start(new CallbackThread(name, threadsStarted++, this::work));
        }
        idle.remove(best);
        return best;
    }

    private <T extends Thread> @Nullable T start(T thread) {
        thread.setDaemon(true);
        try {
            starter.accept(thread);
            return thread;
        } catch (OutOfMemoryError e) {
            // The tasks stay queued, and the next tick or task tries again.
            LOG.warn(
                    "Cannot start thread {}, so callbacks are delayed: {}",
                    thread.getName(),
                    e.toString());
            return null;
        }
    }

    private void work() {
        CallbackThread self = (CallbackThread) Thread.currentThread();
        while (runNext(self)) {
            /* Each task has its own frame, so an idle thread retains none. */
        }
    }

    private boolean runNext(CallbackThread self) {
        RunningCallback callback = awaitCallback(self);
        if (callback == null) {
            return false;
        }
        try {
            callback.action.run();
        } catch (Throwable e) {
            LOG.error("A coordination callback failed", LogText.escapeMessages(e));
        } finally {
            finish(self, callback);
        }
        return true;
    }

    private synchronized void finish(CallbackThread self, RunningCallback callback) {
        self.current = null;
        running.remove(callback);
        if (!exclusive.remove(callback)) {
            policy.finished(callback);
        }
        queue.finish(callback.source);
        idle.add(self);
        startNext();
    }

    private @Nullable RunningCallback awaitCallback(CallbackThread self) {
        long sinceNanos = Clock.SYSTEM.nanoTime();
        while (true) {
            boolean unused = Thread.interrupted(); // meant for an earlier callback
            synchronized (this) {
                RunningCallback assigned = self.current;
                if (assigned != null) {
                    return assigned;
                }
                boolean expired = Clock.SYSTEM.nanoTime() - sinceNanos >= idleNanos;
                if (closed || (expired && !self.holdsLock())) {
                    idle.remove(self);
                    if (idle.isEmpty() && running.isEmpty()) {
                        LockSupport.unpark(supervisor);
                    }
                    return null;
                }
                if (expired && !warnedOfLock) {
                    warnedOfLock = true;
                    LOG.warn(
                            "A callback has returned with a lock, which stays held for later"
                                    + " callbacks. If that is not intended, unlock it, set a maximum"
                                    + " hold time, or set releaseLocksOfEndedThreads to true");
                }
            }
            LockSupport.parkNanos(this, idleNanos);
        }
    }

    private void supervise() {
        HangLog log = new HangLog(hangNanos);
        while (superviseOneTick(log)) {
            /* Each tick has its own frame, so an idle supervisor retains no task. */
        }
    }

    private boolean superviseOneTick(HangLog log) {
        long sleepNanos;
        List<RunningCallback> observed;
        synchronized (this) {
            passSlowCallbacks();
            observed = List.copyOf(running);
            boolean noWork = observed.isEmpty() && queue.peek() == null;
            if (noWork && idle.isEmpty()) {
                supervisor = null;
                return false;
            }
            supervisorIsIdle = noWork && !startedSinceTick;
            startedSinceTick = false;
            sleepNanos = supervisorIsIdle ? IDLE_NANOS : tickNanos;
        }
        boolean unused = Thread.interrupted();
        LockSupport.parkNanos(this, sleepNanos);
        log.tick(stillRunning(observed), sleepNanos);
        if (!observed.isEmpty()) {
            timeQueue(sleepNanos);
        }
        delays.report(Clock.SYSTEM.nanoTime());
        return true;
    }

    private synchronized void timeQueue(long elapsedNanos) {
        queue.tick(elapsedNanos);
        CallbackQueue.Task next = queue.peek();
        if (next != null && queue.waitedNanos(next) >= DelayLog.MIN_DELAY_NANOS) {
            delayedNanos += elapsedNanos;
            delays.waited(next.source(), queue.waitedNanos(next));
        }
    }

    private synchronized List<RunningCallback> stillRunning(List<RunningCallback> observed) {
        return observed.stream().filter(running::contains).toList();
    }

    private void passSlowCallbacks() {
        sincePassingNanos += tickNanos;
        if (queue.peek() != null && exclusive.removeIf(this::isPassed)) {
            sincePassingNanos = 0;
            tickNanos = Math.max(MIN_TICK_NANOS, tickNanos / 2);
        }
        if (queue.peek() == null || sincePassingNanos > SLOW_NANOS) {
            tickNanos = TICK_NANOS;
        }
        startNext();
    }

    private boolean isPassed(RunningCallback callback) {
        return callback.ticks() >= TICKS_UNTIL_SLOW && policy.passes(callback, hangNanos);
    }
}
