package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives a simulated cluster on the test's thread while the test waits. Only one thread at a time
 * may use the cluster.
 */
final class TestThread {
    private static final Logger LOG = LoggerFactory.getLogger(TestThread.class);
    private static final long LONGEST_WAIT_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final Duration WATCHDOG_INTERVAL = Duration.ofSeconds(2);

    /** The error for a wait that does not advance virtual time. */
    static final String STUCK =
            "virtual time does not advance while the test waits for a future that did"
                    + " not come from the cluster, such as CompletableFuture.allOf(...), or for a"
                    + " callback, as with a latch or Kotlin's await(); wait with"
                    + " RaftCluster.join(...) or waitUntil(...). In Kotlin, replace runBlocking or"
                    + " runTest with cluster.join { CoroutineScope(it.asCoroutineDispatcher())"
                    + ".future { ... } }";

    private final VirtualTime time;
    private final Runnable stuck;
    private final long watchdogMillis;
    private final ReentrantLock turn = new ReentrantLock();
    private final BlockedWaitDetector detector = new BlockedWaitDetector();
    private final CallbackWaitDetector callbacks = new CallbackWaitDetector();

    /** The thread that holds the lock; null if it is free or held by the watchdog. */
    private volatile @Nullable Thread user;

    /** The outstanding calls, in call order. */
    private final Map<Long, PendingCall> pending = new TreeMap<>();

    private final Map<NodeId, Integer> stops = new ConcurrentHashMap<>();

    /**
     * An outstanding call.
     *
     * @param node the node that was called
     * @param changes whether the call may take effect even if it never completes
     */
    private record PendingCall(NodeId node, boolean changes, CompletableFuture<?> future) {
        RuntimeException killed() {
            return changes
                    ? new OutcomeUnknown(node + " was killed; the command may have taken effect")
                    : new NotDone(NotDone.Reason.CLOSED, node + " was killed");
        }
    }

    private @Nullable Thread last;
    private long asked;
    private long turns;
    private boolean passing;
    private boolean closed;
    private volatile boolean sawCallbackWait;
    private volatile boolean interrupted;

    /** The thread that the watchdog has found blocked. */
    private volatile @Nullable Thread released;

    /**
     * @param stuck releases a test that is blocked on a future that cannot complete
     */
    TestThread(VirtualTime time, Runnable stuck) {
        this(time, stuck, WATCHDOG_INTERVAL);
    }

    /**
     * @param look the interval at which the watchdog checks for a blocked test
     */
    TestThread(VirtualTime time, Runnable stuck, Duration look) {
        this.stuck = stuck;
        this.time = time;
        this.watchdogMillis = look.toMillis();
        scheduleWatchdog();
    }

    /** Begins a call into the cluster; {@link #leave} ends it. */
    void enter() {
        if (time.canSleep()) {
            return; // a callback on a borrowed thread, for which the lock's holder is waiting
        }
        while (!turn.tryLock()) {
            if (user != null) {
                throw new IllegalStateException(
                        "a simulated cluster can be used by only one thread at a "
                                + "time. For concurrency, propose several commands and then "
                                + "wait for all of them, or use a real cluster");
            }
            Thread.onSpinWait(); // the watchdog holds the lock briefly
        }
        user = Thread.currentThread();
        last = Thread.currentThread();
        turns++;
    }

    void leave() {
        if (time.canSleep()) {
            return;
        }
        if (turn.getHoldCount() == 1) {
            user = null;
        }
        turn.unlock();
    }

    /**
     * Advances virtual time until the condition holds or the limit passes; returns whether it
     * holds.
     */
    boolean passUntil(BooleanSupplier done, long limitNanos) {
        enter();
        try {
            if (done.getAsBoolean()) {
                return true;
            }
            if (passing) {
                throw new IllegalStateException(
                        "cannot wait in a callback of the cluster: this blocks the "
                                + "thread that must complete the wait. Use thenCompose or a "
                                + "similar method");
            }
            passing = true;
            try {
                return time.runUntil(done, limitNanos);
            } finally {
                passing = false;
            }
        } finally {
            leave();
        }
    }

    void await(CompletableFuture<?> future) {
        if (!passUntil(future::isDone, LONGEST_WAIT_NANOS)) {
            throw new IllegalStateException(
                    "timed out after 10 minutes of virtual time waiting for " + future);
        }
    }

    /**
     * Wraps a future so that waiting for it advances virtual time.
     *
     * @param changes whether the call may take effect even if it never completes
     * @param form converts the result
     */
    <A, T> CompletableFuture<T> waitable(
            NodeId node, boolean changes, CompletableFuture<A> answer, Function<A, T> form) {
        SimulatedFuture<T> future = new SimulatedFuture<>(this);
        long number = ++asked;
        pending.put(number, new PendingCall(node, changes, future));
        CompletableFuture<?> unused =
                answer.whenComplete(
                        (value, error) -> {
                            pending.remove(number);
                            if (error == null) {
                                future.complete(form.apply(value));
                            } else {
                                future.completeExceptionally(error);
                            }
                        });
        return future;
    }

    /** Schedules a task in virtual time. */
    void later(long nanos, Runnable task) {
        time.after(nanos, "test", task);
    }

    int stopsOf(NodeId node) {
        return stops.getOrDefault(node, 0);
    }

    /** Fails the outstanding calls of a node that was killed or has stopped. */
    void killed(NodeId node) {
        stops.merge(node, 1, Integer::sum);
        List<PendingCall> ended =
                pending.values().stream().filter(each -> each.node().equals(node)).toList();
        pending.values().removeAll(ended);
        ended.forEach(each -> each.future().completeExceptionally(each.killed()));
    }

    /** Returns whether the watchdog had to release the test. */
    boolean wasBlocked() {
        return released != null;
    }

    /** Returns whether the watchdog had to interrupt the test, which told it no reason. */
    boolean wasInterrupted() {
        return interrupted;
    }

    /** Returns advice for a failed test that waited long without being released, or nothing. */
    String waitAdvice() {
        return !wasBlocked() && (detector.sawLongWait() || sawCallbackWait)
                ? "if a wait timed out: " + STUCK + "; "
                : "";
    }

    void close() {
        enter();
        closed = true;
        leave();
    }

    /**
     * Schedules the watchdog. Without it, a wait that does not advance virtual time, such as {@code
     * CompletableFuture.allOf(...).join()}, would block forever.
     */
    private void scheduleWatchdog() {
        DelayedThread.start("testkit-watchdog", watchdogMillis, this::checkBlocked);
    }

    void checkBlocked() {
        if (turn.tryLock()) {
            try {
                if (closed) {
                    return;
                }
                if (released != null) {
                    interruptIfStillWaiting(released);
                    return;
                }
                if (last != null) {
                    check(last);
                }
            } finally {
                turn.unlock();
            }
        }
        scheduleWatchdog();
    }

    private void check(Thread caller) {
        int waited = callbacks.check(caller, turns, !pending.isEmpty());
        if (detector.check(caller, turns, !pending.isEmpty())
                || waited >= BlockedWaitDetector.MAX_WAITING_CHECKS) {
            released = caller; // first, because the released test reads it
            failAll();
            stuck.run();
        } else if (waited > 0 && !sawCallbackWait) {
            sawCallbackWait = true;
            LOG.warn("If the test hangs: {}", STUCK);
        }
    }

    /** The failure of a call does not end a wait whose callback handles only success. */
    private void interruptIfStillWaiting(Thread caller) {
        if (callbacks.isInSameWait(caller)) {
            interrupted = true;
            callbacks.interrupt(caller);
        }
    }

    private void failAll() {
        List<PendingCall> all = List.copyOf(pending.values());
        pending.clear();
        all.forEach(each -> each.future().completeExceptionally(new IllegalStateException(STUCK)));
    }
}
