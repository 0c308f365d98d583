package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.concurrent.PlatformThread;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.loop.FailStop;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.monitor.GroupListeners;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.replica.Replicas;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.subscription.EventFeed;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.GroupTurn;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a replica from opening to closing. Requests are queued until the replica is open, and
 * refused once it has closed or failed to open.
 */
public final class GroupLifecycle {
    /** The interval at which a closing replica checks for pending requests. */
    private static final long DRAIN_POLL_NANOS = 2_000_000;

    private static final long MAX_LINGER_NANOS = 250_000_000;

    /**
     * A closing leader seeks a successor for as many election timeouts as one transfer may take.
     */
    private static final int TRANSFER_TIMEOUTS = 2;

    private final GroupContext context;
    private final CoreLoop loop;
    private final GroupTurn turn;
    private final Replicas replicas;
    private final PendingBytes pendingBytes;
    private final EventFeed events;
    private final Runnable whenClosed;
    private final GroupListeners listeners;

    /** Requests waiting for the replica to open; null afterwards. Confined to the core loop. */
    private @Nullable Set<Request> queued = new LinkedHashSet<>();

    private volatile @Nullable Replica replica;

    /** A request to the replica. It is its own task, so that submitting it takes one object. */
    abstract class Request extends GroupTurn.Task {
        /** Whether the proposal timeout limits the wait for the replica to open. */
        private final boolean hasDeadline;

        Request(boolean hasDeadline) {
            super(turn);
            this.hasDeadline = hasDeadline;
        }

        abstract void start(Replica open);

        /** Called instead of {@link #start} if there is no replica. */
        abstract void fail(NotDone cause);

        @Override
        public final void perform() {
            if (replica != null) {
                start(replica);
            } else if (queued != null && context.refusal() == null) {
                queueUntilOpen(this, queued);
            } else {
                NotDone cause = context.refusal();
                fail(cause == null ? closedHere() : cause);
            }
        }
    }

    /** Created on first use, so that an open group does without them. Guarded by {@code this}. */
    private @Nullable Stages stages;

    private static final class Stages {
        final CompletableFuture<Void> stopped = new CompletableFuture<>();
        final CompletableFuture<Void> handedOver = new CompletableFuture<>();
        final CompletableFuture<Void> idle = new CompletableFuture<>();
        volatile long hashDeadlineNanos;
    }

    private volatile boolean isStopped;

    private boolean abortAnnounced;
    private boolean wasReset;

    /**
     * Creates the lifecycle. {@code whenClosed} runs on the core loop once the group may be
     * reopened.
     */
    GroupLifecycle(
            GroupContext context,
            Replicas replicas,
            PendingBytes pendingBytes,
            EventFeed events,
            Runnable whenClosed) {
        this.context = context;
        this.loop = context.coreLoop();
        this.turn = context.turn();
        this.replicas = replicas;
        this.pendingBytes = pendingBytes;
        this.events = events;
        this.whenClosed = whenClosed;
        this.listeners = new GroupListeners(context.group(), context.view(), turn::post);
    }

    public GroupListeners listeners() {
        return listeners;
    }

    private Stages stages() {
        return PlatformThread.call(this::createStages);
    }

    private synchronized Stages createStages() {
        if (stages == null) {
            stages = new Stages();
        }
        return stages;
    }

    /** Returns a future that completes on the core loop when the replica has stopped. */
    public CompletableFuture<Void> stopped() {
        return stages().stopped;
    }

    /**
     * Returns a future that completes on the core loop when a closing replica causes no more work
     * for its peers: it has stopped, or only waits to redirect late proposals.
     */
    public CompletableFuture<Void> handedOver() {
        return stages().handedOver;
    }

    /**
     * Returns a future that completes, on any loop, when apply and snapshot work has also finished.
     */
    public CompletableFuture<Void> idle() {
        return stages().idle;
    }

    /** Returns whether the replica has stopped, or must no longer be started. */
    public boolean isStopped() {
        return isStopped;
    }

    /**
     * Runs a request in the group's next turn. Thread-safe.
     *
     * @param hasDeadline whether the proposal timeout limits the wait for the replica to open
     * @param otherwise receives the error if there is no replica
     */
    public void submit(boolean hasDeadline, Consumer<Replica> action, Consumer<NotDone> otherwise) {
        submit(
                new Request(hasDeadline) {
                    @Override
                    void start(Replica open) {
                        action.accept(open);
                    }

                    @Override
                    void fail(NotDone cause) {
                        otherwise.accept(cause);
                    }
                });
    }

    /** Returns the replica, or null unless it is open. Other threads may only read its charges. */
    public @Nullable Replica openReplica() {
        return replica;
    }

    /** Runs a request in the group's next turn. Thread-safe. */
    void submit(Request request) {
        loop.post(request);
    }

    /** Posts a read to the replica, and returns its future. Thread-safe. */
    <T> CompletableFuture<T> submit(PendingRead<T> read, ReadLevel level) {
        CompletableFuture<T> future = read.future();
        if (level.equals(ReadLevel.LINEARIZABLE)) {
            read.needsQuorum();
        }
        submit(
                new Request(read.deadlineNanos != Long.MAX_VALUE) {
                    @Override
                    void start(Replica open) {
                        open.reads().read(read, level);
                    }

                    @Override
                    void fail(NotDone cause) {
                        read.fail(cause);
                    }
                });
        return future;
    }

    /**
     * Refuses new requests, and stops the replica once accepted ones, including forwarded ones,
     * have completed. A leader first spends up to two election timeouts transferring leadership, so
     * that the group need not wait for an election. Thread-safe.
     *
     * @param hashTime the time from now within which the replica may hash its last commands
     * @return {@link #stopped()}
     */
    public CompletableFuture<Void> close(Duration hashTime) {
        if (context.startClosing()) {
            stages().hashDeadlineNanos = loop.clock().nanoTime() + hashTime.toNanos();
            if (context.refusal() == null) {
                context.refuseRequests(closedHere());
            }
            turn.post(
                    () -> {
                        if (replica != null) {
                            replica.core().controls().readiness().closing();
                            replica.reads().comparison.gate.fail(closedHere());
                        }
                        if (replica != null && replica.leads()) {
                            transferLeadership(
                                    loop.clock().nanoTime()
                                            + TRANSFER_TIMEOUTS
                                                    * context.options()
                                                            .electionTimeout()
                                                            .toNanos());
                        } else {
                            drain();
                        }
                    });
        }
        return stages().stopped;
    }

    /**
     * Stops without draining. Runs as a separate task, so that it cannot interrupt running effects.
     */
    public void stop() {
        turn.post(
                () -> {
                    if (stopped().isDone()) {
                        return;
                    }
                    try {
                        if (replica != null) {
                            replica.close();
                        }
                        failQueued(closedHere());
                    } finally { // otherwise the group could not be reopened
                        if (replica != null) {
                            replicas.remove(replica);
                        }
                        replica = null;
                        turn.attach(null);
                        // Set first: tasks added to the apply queue from now on must see it.
                        isStopped = true;
                        whenClosed.run();
                        stopped().complete(null);
                        handedOver().complete(null);
                    }
                });
    }

    /** Halts the replica of a failed host without running its core. Thread-safe and idempotent. */
    public void abort(Fault fault, NotDone cause) {
        context.refuseRequests(cause);
        isStopped = true;
        Replica open = replica; // may be stale, so announceAbort repeats this on the core loop
        if (open != null) {
            open.abort();
        }
        context.view().halted(fault, context.view().roleView().term());
    }

    /** Notifies the listener of an {@link #abort}, after the core loop's last task. Thread-safe. */
    public void announceAbort(Fault fault, RaftListener listener) {
        Runnable announce =
                () -> {
                    context.view().halted(fault, context.view().roleView().term());
                    if (replica != null) {
                        replica.announceAbort();
                    }
                    if (!abortAnnounced) {
                        listeners.after(listener).halted(context.group(), fault);
                        abortAnnounced = true;
                    }
                };
        FailStop.unguarded(loop.loop()).execute(() -> JvmErrors.retry(announce));
    }

    private NotDone closedHere() {
        return new NotDone(
                NotDone.Reason.CLOSED,
                "group " + context.group() + " is closed on this host; nothing was done");
    }

    // ---- on the core loop ----

    public void opened(Replica open) {
        replica = open;
        if (open.core().self().isWitness()) {
            events.fail(
                    new NotDone(
                            NotDone.Reason.WITNESS,
                            open.core().self()
                                    + " is a witness of group "
                                    + context.group()
                                    + " and has no events; subscribe on another host"));
        }
        turn.attach(open);
        replicas.add(open);
        Set<Request> pending = Objects.requireNonNull(queued);
        queued = null;
        if (!wasReset) { // sessions outlive a reset, and need their timers
            context.cancelTimers();
        }
        pending.forEach(waiting -> waiting.start(open));
        turn.schedule();
    }

    public boolean isOpening() {
        return queued != null;
    }

    /** Closes the replica but not the group. Requests wait for the next replica. */
    public void closeForReset() {
        Replica old = replica;
        wasReset = true;
        queued = new LinkedHashSet<>();
        replica = null;
        if (old != null) {
            try {
                old.closeForReset();
            } finally {
                replicas.remove(old);
                turn.attach(null);
            }
        }
        context.view().clear();
        context.acceptRequests();
    }

    /** Forgets the replica of {@link #closeForReset}, once its work on other threads has ended. */
    public void forgetReplica() {
        context.view().clear();
        context.applyQueue().allowPauses();
        context.applyQueue().load().reached(0);
        listeners.forgetHalt();
        events.reopen();
    }

    public void failedToOpen(Fault fault) {
        context.view().halted(fault, 0);
        NotDone cause =
                new NotDone(
                        NotDone.Reason.HALTED,
                        "group " + context.group() + " could not be opened: " + fault);
        if (context.refusal() == null) {
            context.refuseRequests(cause);
        }
        failQueued(cause);
    }

    /** Queues a request until the replica opens or the deadline passes. */
    private void queueUntilOpen(Request pending, Set<Request> waiting) {
        waiting.add(pending);
        if (pending.hasDeadline) {
            EventLoop.Cancellation unused =
                    context.afterUnlessStopped(
                            context.options().proposalTimeout().toNanos(),
                            () -> {
                                if (queued != null && queued.remove(pending)) {
                                    pending.fail(notOpenYet());
                                }
                            });
        }
    }

    private NotDone notOpenYet() {
        return new NotDone(
                NotDone.Reason.NO_LEADER,
                "group "
                        + context.group()
                        + " was still being opened on this host at the deadline; nothing was done");
    }

    /** Fails the requests that are waiting for events or for the replica to open. */
    private void failQueued(NotDone cause) {
        context.cancelTimers();
        events.fail(cause);
        Set<Request> pending = queued;
        queued = null;
        if (pending != null) {
            pending.forEach(waiting -> waiting.fail(cause));
        }
    }

    /** Transfers leadership, after waiting for any transfer that is already in progress. */
    private void transferLeadership(long untilNanos) {
        if (replica == null || loop.clock().nanoTime() - untilNanos >= 0) {
            drain();
        } else if (replica.awaitsSuccessor()) {
            loop.after(DRAIN_POLL_NANOS, () -> transferLeadership(untilNanos));
        } else if (replica.leads()) {
            Waiter<NodeId> successor = new Waiter<>(Runnable::run);
            CompletableFuture<Void> unusedEnd =
                    successor
                            .future()
                            .handle((next, cause) -> null)
                            .thenRun(() -> afterTransfer(untilNanos));
            replica.admin().transfer(null, untilNanos, successor);
        } else {
            lingerAndDrain();
        }
    }

    /** Continues closing after a transfer, which may have found no successor or lost to another. */
    private void afterTransfer(long untilNanos) {
        if (replica != null && replica.awaitsSuccessor()) {
            transferLeadership(untilNanos);
        } else {
            lingerAndDrain();
        }
    }

    /**
     * Keeps a former leader running for a moment. A follower that has not yet heard of the
     * successor still forwards proposals here, and without a refusal their outcome is unknown.
     */
    private void lingerAndDrain() {
        if (replica != null && replica.proposals().servesForwarders() && !replica.leads()) {
            handedOver().complete(null);
            long lingerNanos =
                    Math.min(context.options().electionTimeout().toNanos() / 4, MAX_LINGER_NANOS);
            loop.after(lingerNanos, this::drain);
        } else {
            drain();
        }
    }

    private void drain() {
        drain(loop.clock().nanoTime() + context.options().proposalTimeout().toNanos());
    }

    /**
     * Waits for accepted requests while they can still complete, and for a diverged state to be
     * stored, because a supervisor may close the host as soon as it sees the fault. Then stops.
     */
    private void drain(long untilNanos) {
        boolean waits =
                replica != null
                        && (replica.isKeepingDiverged()
                                || ((pendingBytes.get() > 0 || replica.hasPendingResults())
                                        && replica.canMakeProgress()))
                        && loop.clock().nanoTime() - untilNanos < 0;
        if (waits) {
            loop.after(DRAIN_POLL_NANOS, () -> drain(untilNanos));
        } else if (replica != null && loop.clock().nanoTime() - stages().hashDeadlineNanos < 0) {
            replica.hashBeforeClose(stages().hashDeadlineNanos, this::stop);
            turn.post(() -> handedOver().complete(null)); // after the stop, if there is no hash
        } else {
            stop();
        }
    }
}
