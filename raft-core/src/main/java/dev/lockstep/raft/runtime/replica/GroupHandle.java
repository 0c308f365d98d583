package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.applied.SessionCommandFormat;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.runtime.apply.ApplyQueue;
import dev.lockstep.raft.runtime.apply.ProposalValidator;
import dev.lockstep.raft.runtime.apply.WitnessStateMachine;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.monitor.GroupLogger;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.ProposalMeter;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.DrainRate;
import dev.lockstep.raft.runtime.request.KeepAliveMachine;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.request.ResultMapper;
import dev.lockstep.raft.runtime.request.SessionCompletion;
import dev.lockstep.raft.runtime.session.SessionGroup;
import dev.lockstep.raft.runtime.session.SessionHandle;
import dev.lockstep.raft.runtime.subscription.EventFeed;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.StateMachine;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The clients' entry point to a replica. Validates requests, applies backpressure and posts them to
 * the core loop. Requests made while the replica is opening wait for it. Thread-safe unless noted.
 */
public final class GroupHandle implements SessionGroup {
    private static final AtomicLongFieldUpdater<GroupHandle> LAST_ID =
            AtomicLongFieldUpdater.newUpdater(GroupHandle.class, "lastId");

    private final GroupId group;
    private final CoreLoop loop;
    private final GroupTurn turn;
    private final RaftOptions configuredOptions;
    private volatile RaftOptions options;
    private final ApplyQueue applyQueue;
    private final ProposalValidator validator;
    private final boolean appliesKeepAlives;
    private final Callbacks callbacks;
    private final GroupView view = new GroupView();
    private final GroupLogger log;
    private final PendingBytes pendingBytes;
    private final AdmissionControl admission;

    @SuppressWarnings("unused") // read through LAST_ID
    private volatile long lastId;

    private final GroupLifecycle lifecycle;
    private final ProposalInbox inbox;
    private final EventFeed events;

    private final CatchUpCheck catchUp = new CatchUpCheck(this);
    private final OperatorHandle operator = new OperatorHandle(this);

    public GroupHandle(
            GroupId group,
            CoreLoop loop,
            RaftOptions options,
            ApplyQueue applyQueue,
            ProposalValidator validator,
            Callbacks callbacks,
            PendingBytes pendingBytes,
            long firstId,
            Consumer<GroupHandle> whenClosed) {
        this.group = group;
        this.loop = loop;
        this.log = loop.log(group, view);
        this.turn = new GroupTurn(loop, log);
        this.configuredOptions = options;
        this.options = options;
        this.applyQueue = applyQueue;
        this.validator = validator;
        this.appliesKeepAlives = KeepAliveMachine.class.isAssignableFrom(validator.machineType());
        this.callbacks = callbacks;
        this.pendingBytes = pendingBytes;
        this.admission =
                new AdmissionControl(
                        group,
                        loop,
                        options,
                        view,
                        pendingBytes,
                        callbacks.backlog(),
                        new DrainRate(
                                options.heartbeatInterval(),
                                options.heartbeatInterval(),
                                options.proposalTimeout()));
        this.lastId = firstId;
        this.events = new EventFeed(this, loop.shared().events(), loop.threadSafeTimer);
        this.lifecycle =
                new GroupLifecycle(
                        group,
                        loop,
                        turn,
                        view,
                        pendingBytes,
                        options,
                        events,
                        () -> {
                            pendingBytes.close();
                            whenClosed.accept(this);
                        });
        this.inbox = new ProposalInbox(turn, lifecycle, admission);
    }

    @Override
    public GroupId group() {
        return group;
    }

    @Override
    public GroupView view() {
        return view;
    }

    public Clock clock() {
        return loop.clock();
    }

    /** Returns the entry point for administrative requests. */
    public OperatorHandle operator() {
        return operator;
    }

    @Override
    public GroupLogger log() {
        return log;
    }

    public GroupLifecycle lifecycle() {
        return lifecycle;
    }

    /** Returns the loop that owns this group's core. */
    @Override
    public CoreLoop coreLoop() {
        return loop;
    }

    public ApplyQueue applyQueue() {
        return applyQueue;
    }

    @Override
    public boolean inApplyQueue() {
        return applyQueue.isRunningOnCurrentThread();
    }

    @Override
    public boolean appliesKeepAlives() {
        return appliesKeepAlives;
    }

    @Override
    public Callbacks callbacks() {
        return callbacks;
    }

    public GroupTurn turn() {
        return turn;
    }

    PendingBytes pendingBytes() {
        return pendingBytes;
    }

    ProposalValidator validator() {
        return validator;
    }

    AdmissionControl admission() {
        return admission;
    }

    /** Returns the size of this group's pending local proposals and reads. */
    public long unfinishedBytes() {
        return pendingBytes.get();
    }

    @Override
    public long nextId() {
        return LAST_ID.incrementAndGet(this);
    }

    public CompletableFuture<Payload> propose(Payload command) {
        return propose(command, (index, response) -> response, 0, 0, 0);
    }

    /** Proposes a command that passes the queues if the state machine calls it essential. */
    public CompletableFuture<Payload> proposeUrgent(Payload command) {
        return propose(command, (index, response) -> response, ForwardProposal.URGENT_STREAM, 0, 0);
    }

    public CompletableFuture<Stamped> proposeStamped(Payload command) {
        return proposeStamped(command, 0, 0, 0);
    }

    /** Proposes a command of a remote client's stream, or of this replica's if the stream is 0. */
    public CompletableFuture<Stamped> proposeStamped(
            Payload command, long stream, long position, long after) {
        return propose(command, Stamped::new, stream, position, after);
    }

    private <T> CompletableFuture<T> propose(
            Payload command, ResultMapper<T> mapper, long stream, long position, long after) {
        NotDone refusal = invalid(command);
        if (refusal == null) {
            refusal = refusalOfProposal(EntryKind.COMMAND, command);
        }
        if (refusal != null) {
            loop.metrics().proposalRefused(group, refusal.reason());
            return CompletableFuture.failedFuture(refusal);
        }
        ProposalCall<T> call = proposalCall(mapper);
        CompletableFuture<T> future = call.future();
        Proposal proposal = newProposal(EntryKind.COMMAND, command.compact(), call);
        if (stream != ForwardProposal.URGENT_STREAM) {
            proposal.relayed(stream, position, after);
        } else if (validator.isEssential(EntryKind.COMMAND, command)) {
            proposal.relayed(stream, 0, 0);
            call.bypassCallbackExecutor();
        }
        inbox.add(proposal);
        return future;
    }

    private Proposal newProposal(EntryKind kind, Payload payload, Completion completion) {
        return new Proposal(nextId(), kind, payload, completion, deadlineNanos());
    }

    /**
     * Opens a client session, retrying until the proposal deadline.
     *
     * @param mapper converts the session into the value that the client receives
     */
    public <S> CompletableFuture<S> openSession(Function<SessionHandle, S> mapper) {
        return SessionHandle.open(this, mapper);
    }

    /** Proposes a session command, retrying until its outcome is known or its deadline passes. */
    public CompletableFuture<Payload> proposeOnce(SessionCommand command) {
        return proposeOnce(command, 0, 0, 0);
    }

    /**
     * Proposes a session command of a stream, like {@link #proposeStamped(Payload, long, long,
     * long)}.
     */
    public CompletableFuture<Payload> proposeOnce(
            SessionCommand command, long stream, long position, long after) {
        Objects.requireNonNull(command, "command");
        ProposalCall<Payload> call =
                new RepeatableCall(this, command.session(), command.sequence());
        CompletableFuture<Payload> future = call.future();
        NotDone refusal = invalid(command.command());
        if (refusal != null && refusal.reason() == NotDone.Reason.REFUSED) {
            call.notDone(refusal); // unless an earlier attempt has run
            return future;
        }
        if (refusal != null) {
            loop.metrics().proposalRefused(group, refusal.reason());
        }
        if (refusal == null) {
            refusal =
                    proposeOnce(
                            SessionCommandFormat.encode(command), call, stream, position, after);
        }
        if (refusal != null) {
            future.completeExceptionally(refusal);
        }
        return future;
    }

    @Override
    public @Nullable NotDone refusalOfCommand(Payload command) {
        NotDone refusal = invalid(command);
        if (refusal != null) {
            loop.metrics().proposalRefused(group, refusal.reason());
        }
        return refusal;
    }

    @Override
    public @Nullable NotDone proposeOnce(
            Payload encoded, Completion completion, long stream, long position, long after) {
        NotDone refusal = refusalOfProposal(EntryKind.SESSION_COMMAND, encoded);
        if (refusal == null) {
            Proposal proposal = inSession(EntryKind.SESSION_COMMAND, encoded, completion);
            proposal.relayed(stream, position, after);
            inbox.add(proposal);
        } else {
            loop.metrics().proposalRefused(group, refusal.reason());
        }
        return refusal;
    }

    @Override
    public void proposeInSession(EntryKind kind, Payload payload, Completion completion) {
        NotDone refusal = refusalOfProposal(kind, payload);
        if (refusal != null) {
            completion.notDone(refusal);
        } else {
            inbox.add(inSession(kind, payload, completion));
        }
    }

    private Proposal inSession(EntryKind kind, Payload payload, Completion completion) {
        return newProposal(kind, payload, new SessionCompletion(completion, group));
    }

    @Override
    public <T> ProposalCall<T> proposalCall(ResultMapper<T> mapper) {
        return new ProposalCall<>(this, mapper, meter());
    }

    @Override
    public @Nullable ProposalMeter meter() {
        RaftMetrics metrics = loop.metrics();
        return metrics == RaftMetrics.NONE
                ? null
                : new ProposalMeter(group, loop.clock(), metrics, loop.clock().nanoTime());
    }

    @Override
    public boolean acceptsRequests() {
        return lifecycle.refusal() == null;
    }

    @Override
    public EventLoop.Cancellation afterUnlessStopped(long delayNanos, Runnable task) {
        return lifecycle.timers().after(delayNanos, task);
    }

    @Override
    public RaftOptions options() {
        return options;
    }

    /** Returns the options without the changes made at run time. */
    public RaftOptions configuredOptions() {
        return configuredOptions;
    }

    /** Applies options to new requests at once, and to the replica in its next turn. */
    public void changeOptions(RaftOptions next) {
        options = next;
        admission.changeOptions(next);
        lifecycle.changeOptions(next);
        lifecycle.submit(false, open -> open.changeOptions(options), stopped -> {});
    }

    public CompletableFuture<Payload> read(Payload query, ReadLevel level) {
        return read(query, level, (index, response) -> response);
    }

    public CompletableFuture<Stamped> readStamped(Payload query, ReadLevel level) {
        return read(query, level, Stamped::new);
    }

    @Override
    public CompletableFuture<Stamped> inspect(Function<AppliedState, Payload> part) {
        if (machineType() == WitnessStateMachine.class) {
            return CompletableFuture.failedFuture(
                    new NotDone(NotDone.Reason.WITNESS, "a witness has no state"));
        }
        return read(null, part, ReadLevel.LINEARIZABLE, Stamped::new);
    }

    /** Starts a read. Without a query, it only obtains the index. */
    private <T> CompletableFuture<T> read(
            @Nullable Payload query, ReadLevel level, ResultMapper<T> mapper) {
        return read(query, null, level, mapper);
    }

    private <T> CompletableFuture<T> read(
            @Nullable Payload query,
            @Nullable Function<AppliedState, Payload> inspection,
            ReadLevel level,
            ResultMapper<T> mapper) {
        Payload counted = query == null ? Payload.EMPTY : query;
        NotDone refusal = tooLarge(counted);
        if (refusal == null) {
            refusal = lifecycle.refusal();
        }
        if (refusal == null) {
            refusal = admission.admit(AdmissionControl.Kind.READ, weightOf(counted));
        }
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        long now = loop.clock().nanoTime();
        PendingRead<T> read =
                new PendingRead<>(
                        callbacks,
                        this,
                        mapper,
                        query == null ? null : query.compact(),
                        now,
                        now + options.proposalTimeout().toNanos(),
                        pendingBytes);
        read.inspecting(inspection);
        return start(read, level);
    }

    /** Posts a read to the replica, and returns its future. */
    <T> CompletableFuture<T> start(PendingRead<T> read, ReadLevel level) {
        CompletableFuture<T> future = read.future();
        if (level.equals(ReadLevel.LINEARIZABLE)) {
            read.needsQuorum();
        }
        lifecycle.submit(
                lifecycle.new Request(read.deadlineNanos != Long.MAX_VALUE) {
                    @Override
                    void start(Replica open) {
                        open.requests().read(read, level);
                    }

                    @Override
                    void fail(NotDone cause) {
                        read.fail(cause);
                    }
                });
        return future;
    }

    /**
     * Returns a future that completes with the applied index once this replica has applied
     * everything that is committed now. It has no deadline.
     */
    public CompletableFuture<Long> awaitReady() {
        NotDone refusal = lifecycle.refusal();
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        Overloaded overloaded = admission.refusalOfBarrier();
        if (overloaded != null) {
            return CompletableFuture.failedFuture(overloaded);
        }
        long now = loop.clock().nanoTime();
        PendingRead<Long> barrier =
                new PendingRead<>(
                        callbacks, this, catchUp::reached, null, now, Long.MAX_VALUE, pendingBytes);
        if (appliesKeepAlives) {
            barrier.avoidApplyThread(); // applications start their own work from this future
        }
        CompletableFuture<Long> ready = start(barrier, ReadLevel.LINEARIZABLE);
        admission.accept(barrier.weightBytes());
        return ready;
    }

    EventFeed events() {
        return events;
    }

    /** Returns the next page of events. A parked call does not count towards admission limits. */
    public CompletableFuture<EventPage> nextEvents(String topicPrefix, long afterIndex) {
        Objects.requireNonNull(topicPrefix, "topicPrefix");
        if (afterIndex < EventPage.NOW) {
            throw new IllegalArgumentException(
                    "afterIndex (" + afterIndex + ") must be a log index, 0 or EventPage.NOW");
        }
        NotDone refusal = lifecycle.refusal();
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        return afterIndex == EventPage.NOW
                ? events.at(() -> read(null, ReadLevel.LINEARIZABLE, (index, response) -> index))
                : events.next(topicPrefix, afterIndex);
    }

    public CatchUpCheck catchUp() {
        return catchUp;
    }

    /** Refuses new requests, and stops the replica once the accepted ones have completed. */
    public void close() {
        CompletableFuture<Void> unusedStopped = lifecycle.close();
    }

    /** Returns the quotas that the state machine reports. */
    public Map<String, QuotaUse> machineQuotas() {
        return validator.quotas();
    }

    public Class<? extends StateMachine> machineType() {
        return validator.machineType();
    }

    /**
     * Returns a future that completes once the replica has stopped and its state machine is idle.
     */
    public CompletableFuture<Void> stopped() {
        PendingCall<Void> call = new PendingCall<>(this, PendingCall.Route.CORE_APPLY_COMPLETION);
        CompletableFuture<Void> result = call.future();
        // anyOf detaches from the group when the caller cancels.
        CompletableFuture<?> unusedEnd =
                CompletableFuture.anyOf(lifecycle.idle(), result)
                        .handle(
                                (done, cause) -> {
                                    call.deliver(() -> end(result, cause));
                                    return null;
                                })
                        .whenComplete(callbacks.failStop()::stageEnded);
        return result;
    }

    private static void end(CompletableFuture<Void> result, @Nullable Throwable cause) {
        if (cause == null) {
            result.complete(null);
        } else {
            result.completeExceptionally(cause);
        }
    }

    /** Returns the deadline for a request made now. */
    long deadlineNanos() {
        return loop.clock().nanoTime() + options.proposalTimeout().toNanos();
    }

    private @Nullable NotDone invalid(Payload command) {
        NotDone tooLarge = tooLarge(command);
        return tooLarge == null ? validator.refusal(command) : tooLarge;
    }

    private @Nullable NotDone tooLarge(Payload payload) {
        if (payload.size() <= options.maxPayloadBytes()) {
            return null;
        }
        return new NotDone(
                NotDone.Reason.TOO_LARGE,
                "the payload of "
                        + payload.size()
                        + " bytes exceeds the limit of "
                        + options.maxPayloadBytes()
                        + " bytes (maxPayloadBytes); nothing was done");
    }

    private @Nullable NotDone refusalOfProposal(EntryKind kind, Payload payload) {
        NotDone refusal = lifecycle.refusal();
        if (refusal != null) {
            return refusal;
        }
        NotDone overloaded = admission.admit(AdmissionControl.Kind.PROPOSAL, weightOf(payload));
        return overloaded != null && validator.isEssential(kind, payload)
                ? admission.admit(AdmissionControl.Kind.ESSENTIAL, weightOf(payload))
                : overloaded;
    }

    private static long weightOf(Payload payload) {
        return (long) Entry.OVERHEAD_BYTES + payload.size();
    }
}
