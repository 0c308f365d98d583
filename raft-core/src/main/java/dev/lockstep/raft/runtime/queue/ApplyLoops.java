package dev.lockstep.raft.runtime.queue;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.logging.LogThrottle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.LoopWatch;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Workers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Manages the apply threads that a host's groups share. A slow or stuck state machine keeps its
 * thread, and the groups queued after it move to another, so that it cannot block them. It returns
 * to a shared thread once it has been fast for a while.
 *
 * <p>A slow state machine thus blocks the others for about half of {@code stallTimeout}.
 */
public final class ApplyLoops {
    private static final Logger LOG = Loggers.of(ApplyLoops.class);

    /** Limits dedicated threads, which cost memory. Further slow machines delay other groups. */
    private static final int MAX_DEDICATED_LOOPS = 64;

    /** The number of checks per stall timeout. */
    private static final int CHECKS_PER_TIMEOUT = 4;

    /** Consecutive checks that a slow machine must pass before it shares a thread again. */
    private static final int CHECKS_TO_RECOVER = 40;

    private final Workers workers;
    private final QueryLoops queryLoops;
    private final Clock clock;
    private final LogThrottle startFailures = new LogThrottle();
    private final List<ApplyScheduler> schedulers = new ArrayList<>();
    private final List<Slow> slow = new ArrayList<>();
    private final List<Named> loops = new CopyOnWriteArrayList<>();

    /** Loops released by slow machines, kept for reuse. */
    private final Deque<ApplyScheduler> spare = new ArrayDeque<>();

    /** Null if loops cannot stall, as in a simulation. */
    private @Nullable LoopWatch watch;

    private int placed;
    private volatile boolean closed;

    public record Named(String name, EventLoop loop) {}

    /** A state machine with a dedicated loop. */
    private static final class Slow {
        final ApplyQueue queue;
        int passedChecks;

        Slow(ApplyQueue queue) {
            this.queue = queue;
        }
    }

    public ApplyLoops(Workers workers, int count, QueryLoops queryLoops, Clock clock) {
        this.workers = workers;
        this.queryLoops = queryLoops;
        this.clock = clock;
        for (int i = 0; i < count; i++) {
            schedulers.add(new ApplyScheduler(startLoop()));
        }
    }

    private EventLoop startLoop() {
        String name = Threads.applyLoopName(loops.size());
        EventLoop loop = workers.loop(name);
        loops.add(new Named(name, loop));
        if (watch != null) {
            watch.add(name, loop, false);
        }
        return loop;
    }

    public List<Named> all() {
        return loops;
    }

    /** Creates the queue for a group that is being opened. */
    public synchronized ApplyQueue queue(GroupId group) {
        return new ApplyQueue(group, nextScheduler(), queryLoops.share(), clock);
    }

    private ApplyScheduler nextScheduler() {
        ApplyScheduler scheduler = schedulers.get(placed);
        placed = (placed + 1) % schedulers.size();
        return scheduler;
    }

    /** Releases the group's dedicated loop, if any, once no task of the group runs on it. */
    public synchronized void release(ApplyQueue queue) {
        if (slow.removeIf(each -> each.queue == queue)) {
            spare.push(queue.scheduler());
        }
    }

    /** Returns whether the queue's current turn has exceeded the stall timeout. */
    public static boolean isStuck(ApplyQueue queue) {
        return queue.slowChecks() >= CHECKS_PER_TIMEOUT;
    }

    /** Returns whether a stuck queue blocks this one because no other loop was available. */
    public static boolean isBlocked(ApplyQueue queue) {
        ApplyQueue before = queue.scheduler().blockedBy();
        return before != null && before != queue && isStuck(before);
    }

    /**
     * Starts periodic checks for slow state machines.
     *
     * @param loop runs the checks
     * @param timeoutNanos the stall timeout
     */
    public void watch(LoopWatch watch, EventLoop loop, long timeoutNanos) {
        synchronized (this) {
            this.watch = watch;
            loops.forEach(each -> watch.add(each.name(), each.loop(), false));
        }
        scheduleCheck(loop, timeoutNanos / CHECKS_PER_TIMEOUT);
    }

    private void scheduleCheck(EventLoop loop, long pauseNanos) {
        EventLoop.Cancellation unused =
                loop.at(
                        clock.nanoTime() + pauseNanos,
                        () -> {
                            try {
                                check();
                            } finally {
                                if (!closed) {
                                    scheduleCheck(loop, pauseNanos);
                                }
                            }
                        });
    }

    synchronized void check() {
        if (closed) {
            return;
        }
        for (Iterator<Slow> all = slow.iterator(); all.hasNext(); ) {
            Slow each = all.next();
            each.passedChecks =
                    checkSlow(each.queue, each.queue.scheduler()) ? 0 : each.passedChecks + 1;
            if (each.passedChecks >= CHECKS_TO_RECOVER) {
                all.remove();
                spare.push(each.queue.scheduler());
                each.queue.moveTo(nextScheduler());
            }
        }
        for (ApplyScheduler scheduler : schedulers) {
            ApplyQueue queue = scheduler.running();
            boolean blocksOthers =
                    queue != null && checkSlow(queue, scheduler) && scheduler.hasWaiting();
            scheduler.blockedBy(blocksOthers ? queue : null);
            if (queue == null || !blocksOthers) {
                continue;
            }
            // An isolated queue runs here once more if that turn was requested before it moved.
            // It then exchanges its dedicated loop for this one.
            release(queue);
            queue.moveTo(scheduler);
            if (slow.size() < MAX_DEDICATED_LOOPS) {
                EventLoop next = acquireLoop(queue);
                if (next != null) {
                    isolate(queue, scheduler, next);
                    scheduler.blockedBy(null);
                }
            }
        }
    }

    /** Also tells the watch of progress, because one batch can outlast the stall timeout. */
    private boolean checkSlow(ApplyQueue queue, ApplyScheduler scheduler) {
        if (queue.load().takeAdvanced() && watch != null) {
            watch.progressed(scheduler.loop());
        }
        return queue.checkSlow();
    }

    /** Returns a free loop, or null if no thread can be started. The next check retries. */
    private @Nullable EventLoop acquireLoop(ApplyQueue queue) {
        for (Iterator<ApplyScheduler> all = spare.iterator(); all.hasNext(); ) {
            ApplyScheduler released = all.next();
            if (released.isIdle()) { // a machine may have got stuck just as it was released
                all.remove();
                return released.loop();
            }
        }
        try {
            return startLoop();
        } catch (Throwable e) {
            if (startFailures.allows(clock.nanoTime())) {
                Throwables.log(
                        LOG,
                        Level.WARN,
                        "The state machine of group {} is slow, and no thread could "
                                + "be started for the groups that it blocks, so they keep "
                                + "waiting. Raise the thread limit of this process",
                        queue.group(),
                        e);
            }
            return null;
        }
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    private void isolate(ApplyQueue queue, ApplyScheduler from, EventLoop next) {
        EventLoop own = from.loop();
        if (!from.moveAwayFrom(queue, next)) {
            // The turn ended while the loop started. The queue that runs now may never return.
            spare.push(new ApplyScheduler(next));
            return;
        }
        slow.add(new Slow(queue));
        queue.moveTo(new ApplyScheduler(own));

        LOG.info(
                "The state machine of group {} is slow. It keeps loop {}, and the "
                        + "groups that it blocked move to another loop",
                queue.group(),
                loops.stream().filter(each -> each.loop() == own).map(Named::name).toList());
    }

    /** Prevents further loops from being started. */
    public synchronized void close() {
        closed = true;
    }
}
