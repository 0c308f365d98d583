package dev.lockstep.raft.runtime;

import dev.lockstep.raft.applied.SessionCommandFormat;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The clients' side of a replica: checks what they ask, bounds what waits, and hands it to the
 * host's loop. Any thread may call the public methods. What is asked while the replica is still
 * being opened waits for it.
 */
public final class GroupHandle {
    private final GroupId group;
    private final HostLoop host;
    private final GroupTurn turn;
    private final RaftOptions options;
    private final ApplyQueue applyQueue;
    private final Callbacks callbacks;
    private final GroupView view = new GroupView();
    private final GroupLog log;
    private final PendingBytes pendingBytes;
    private final Shedding shedding;
    private final AtomicLong lastId;
    private final GroupLife life;

    private final CatchUpCheck catchUp = new CatchUpCheck(this);
    private final OperatorHandle operator = new OperatorHandle(this);

    GroupHandle(
            GroupId group,
            HostLoop host,
            RaftOptions options,
            ApplyQueue applyQueue,
            Callbacks callbacks,
            PendingBytes pendingBytes,
            long firstId,
            Consumer<GroupHandle> whenClosed) {
        this.group = group;
        this.host = host;
        this.log = host.log(group, view);
        this.turn = new GroupTurn(host, log);
        this.options = options;
        this.applyQueue = applyQueue;
        this.callbacks = callbacks;
        this.pendingBytes = pendingBytes;
        this.shedding =
                new Shedding(
                        group,
                        host,
                        options,
                        view,
                        pendingBytes,
                        new DrainRate(
                                options.heartbeatInterval(),
                                options.heartbeatInterval(),
                                options.proposalTimeout()));
        this.lastId = new AtomicLong(firstId);
        this.life =
                new GroupLife(
                        group,
                        host,
                        turn,
                        view,
                        pendingBytes,
                        options,
                        () -> whenClosed.accept(this));
    }

    public GroupId group() {
        return group;
    }

    public GroupView view() {
        return view;
    }

    /** Asks for whatever isn't a command or a read. */
    public OperatorHandle operator() {
        return operator;
    }

    GroupLog log() {
        return log;
    }

    /** From the opening to the end. */
    GroupLife life() {
        return life;
    }

    /** The loop that owns this group's core. */
    HostLoop home() {
        return host;
    }

    ApplyQueue applyQueue() {
        return applyQueue;
    }

    Callbacks callbacks() {
        return callbacks;
    }

    GroupTurn turn() {
        return turn;
    }

    PendingBytes pendingBytes() {
        return pendingBytes;
    }

    Shedding shedding() {
        return shedding;
    }

    /** The bytes of this host's proposals and reads that haven't ended. */
    public long unfinishedBytes() {
        return pendingBytes.get();
    }

    /** A number that no earlier process of this host has used: they begin at a random one. */
    long drawId() {
        return lastId.incrementAndGet();
    }

    public CompletableFuture<Payload> propose(Payload command) {
        return propose(command, (index, answer) -> answer);
    }

    public CompletableFuture<Stamped> proposeStamped(Payload command) {
        return propose(command, Stamped::new);
    }

    private <T> CompletableFuture<T> propose(Payload command, ClientFuture.Form<T> form) {
        NotDone refusal = tooLarge(command);
        if (refusal == null) {
            refusal = refusalOfProposal(command);
        }
        if (refusal != null) {
            host.metrics().proposalRefused(group, refusal.reason());
            return CompletableFuture.failedFuture(refusal);
        }
        ClientFuture<T> future = proposalFuture(form);
        start(new Proposal(drawId(), command, completionOf(future), deadlineNanos()));
        return future.future();
    }

    private void start(Proposal proposal) {
        life.ask(
                true,
                open -> {
                    shedding.taken(proposal.weightBytes());
                    open.requests.propose(proposal);
                },
                why -> {
                    shedding.withdrawn(proposal.weightBytes());
                    proposal.completion.notDone(why);
                });
    }

    /**
     * Opens a client session; the entry that does is retried until the deadline.
     *
     * @param form makes what the client gets of it
     */
    public <S> CompletableFuture<S> openSession(Function<SessionHandle, S> form) {
        return SessionHandle.open(this, form);
    }

    /**
     * Proposes a command of a session, and goes on with that until its outcome is known or its
     * deadline passes.
     */
    public CompletableFuture<Payload> proposeOnce(SessionCommand command) {
        ClientFuture<Payload> future = proposalFuture((index, answer) -> answer);
        proposeOnce(command, completionOf(future));
        return future.future();
    }

    void proposeOnce(SessionCommand command, Completion completion) {
        NotDone tooLarge = tooLarge(command.command());
        if (tooLarge != null) {
            completion.notDone(tooLarge);
        } else {
            proposeInSession(
                    EntryKind.SESSION_COMMAND, SessionCommandFormat.encode(command), completion);
        }
    }

    /** Proposes what takes effect once however often it is appended. */
    void proposeInSession(EntryKind kind, Payload payload, Completion completion) {
        NotDone refusal = refusalOfProposal(payload);
        if (refusal != null) {
            completion.notDone(refusal);
            return;
        }
        start(
                new Proposal(
                        drawId(),
                        kind,
                        payload,
                        new SessionCompletion(completion, group),
                        deadlineNanos()));
    }

    /** The leader's own; by a replica of this group, in the host's loop. */
    void proposeExpiry(Replica leader, Payload expire) {
        if (!life.isOf(leader)) {
            return; // closed since
        }
        Completion nobodyWaits =
                new FutureCompletion(proposalFuture((index, answer) -> answer), null);
        Proposal proposal =
                new Proposal(drawId(), EntryKind.SESSION, expire, nobodyWaits, deadlineNanos());
        shedding.accept(proposal.weightBytes());
        leader.requests.propose(proposal);
    }

    <T> ClientFuture<T> proposalFuture(ClientFuture.Form<T> form) {
        PendingCall<T> call = new PendingCall<>(this, PendingCall.Route.CORE);
        call.needsQuorum();
        return new ClientFuture<>(call, form);
    }

    private <T> ClientFuture<T> readFuture(ReadLevel level, ClientFuture.Form<T> form) {
        PendingCall<T> call = new PendingCall<>(this, PendingCall.Route.CORE_APPLY);
        if (level.equals(ReadLevel.LINEARIZABLE)) {
            call.needsQuorum();
        }
        return new ClientFuture<>(call, form);
    }

    Completion completionOf(ClientFuture<?> future) {
        return new FutureCompletion(future, meter());
    }

    private @Nullable ProposalMeter meter() {
        RaftMetrics metrics = host.metrics();
        return metrics == RaftMetrics.NONE
                ? null
                : new ProposalMeter(group, host.clock(), metrics, host.clock().nanoTime());
    }

    RaftOptions options() {
        return options;
    }

    public CompletableFuture<Payload> read(Payload question, ReadLevel level) {
        return read(question, level, (index, answer) -> answer);
    }

    public CompletableFuture<Stamped> readStamped(Payload question, ReadLevel level) {
        return read(question, level, Stamped::new);
    }

    private <T> CompletableFuture<T> read(
            Payload question, ReadLevel level, ClientFuture.Form<T> form) {
        NotDone refusal = tooLarge(question);
        if (refusal == null) {
            refusal = life.ended();
        }
        if (refusal == null) {
            refusal = shedding.refusalOfRead(weightOf(question));
        }
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        ClientFuture<T> answer = readFuture(level, form);
        long now = host.clock().nanoTime();
        PendingRead read =
                new PendingRead(
                        question,
                        now,
                        now + options.proposalTimeout().toNanos(),
                        answer,
                        pendingBytes);
        life.ask(true, open -> open.requests.read(read, level), read::fail);
        return answer.future();
    }

    /**
     * Completes once this replica has applied all that is committed now, with the last index that
     * it has applied; it has no deadline.
     */
    public CompletableFuture<Long> awaitReady() {
        NotDone over = life.ended();
        if (over != null) {
            return CompletableFuture.failedFuture(over);
        }
        if (pendingBytes.get() > options.maxPendingBytes()) {
            return CompletableFuture.failedFuture(shedding.refusal());
        }
        ClientFuture<Long> ready = readFuture(ReadLevel.LINEARIZABLE, catchUp::reached);
        barrier(ready, pendingBytes);
        shedding.accept(Entry.OVERHEAD_BYTES);
        return ready.future();
    }

    /** Starts a linearizable read that has no query and no deadline. */
    void barrier(ClientFuture<Long> ready, PendingBytes counted) {
        PendingRead barrier =
                new PendingRead(null, host.clock().nanoTime(), Long.MAX_VALUE, ready, counted);
        life.ask(false, open -> open.requests.read(barrier, ReadLevel.LINEARIZABLE), barrier::fail);
    }

    CatchUpCheck catchUp() {
        return catchUp;
    }

    /** Takes nothing more, and stops the replica when what was accepted has ended. */
    public void close() {
        CompletableFuture<Void> unusedStopped = life.close();
    }

    /** Completes once the replica has stopped and nothing calls its state machine any more. */
    public CompletableFuture<Void> stopped() {
        PendingCall<Void> call = new PendingCall<>(this, PendingCall.Route.CORE_APPLY_END);
        CompletableFuture<Void> told = call.future();
        CompletableFuture<Void> unusedEnd =
                life.idle().whenComplete((done, why) -> call.deliver(() -> end(told, why)));
        return told;
    }

    private static void end(CompletableFuture<Void> told, @Nullable Throwable why) {
        if (why == null) {
            told.complete(null);
        } else {
            told.completeExceptionally(why);
        }
    }

    /** Of what is asked now. */
    long deadlineNanos() {
        return host.clock().nanoTime() + options.proposalTimeout().toNanos();
    }

    private @Nullable NotDone tooLarge(Payload payload) {
        if (payload.size() <= options.maxPayloadBytes()) {
            return null;
        }
        return new NotDone(
                NotDone.Reason.TOO_LARGE,
                "a payload may have "
                        + options.maxPayloadBytes()
                        + " bytes (maxPayloadBytes), this one has "
                        + payload.size()
                        + "; nothing was done");
    }

    private @Nullable NotDone refusalOfProposal(Payload payload) {
        NotDone over = life.ended();
        return over == null ? shedding.refusalOfProposal(weightOf(payload)) : over;
    }

    private static long weightOf(Payload payload) {
        return (long) Entry.OVERHEAD_BYTES + payload.size();
    }
}
