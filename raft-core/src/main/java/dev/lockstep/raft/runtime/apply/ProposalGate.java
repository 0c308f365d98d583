package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.runtime.request.Proposals;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import dev.lockstep.raft.spi.ResultAccount;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes proposals to the core at the pace of the leader's state machine. Those that do not fit the
 * {@link ApplyWindow} are held outside the log, where they can still be rejected with a definite
 * outcome. Local and forwarded proposals form one queue in order of arrival.
 *
 * <p>The last proposal is rejected as soon as the queue is expected to take too long. The first is
 * rejected when its deadline is near, in case that estimate was missing or wrong. A forwarded
 * proposal carries no deadline and gets this host's timeout.
 *
 * <p>Large results narrow the window, on a follower too. A command is rejected while earlier
 * results pile up for its receiver.
 *
 * <p>An urgent command is never held. It waits only for the window that is already in the log.
 *
 * <p>A command that would break its sender's order is returned; see {@link AppendedStreams}.
 * Confined to the core loop.
 */
public final class ProposalGate {
    // Shares of the proposal timeout.

    /** The longest expected wait that a burst may cause. */
    private static final double BURST_WAIT = 0.8;

    /** The wait under sustained overload. The rest allows for a snapshot or a rise in cost. */
    private static final double SUSTAINED_WAIT = 0.3;

    /** A shorter expected wait is not overload. */
    private static final double SHORT_WAIT = 0.1;

    /** The time that a held proposal must have to spare when it is appended. */
    private static final double MARGIN = 0.15;

    private static final long NEVER = Long.MAX_VALUE;

    private final RaftCore core;
    private final ProposalValidator validator;
    private RaftOptions options;
    private long timeoutNanos;
    private final ApplyLoad load;

    /** Null until this replica has led. */
    private @Nullable ApplyWindow window;

    private final Proposals local;
    private final ProposalMemory memory;
    private final HeldForwards forwards;
    private final Consumer<Event> step;
    private final Consumer<Proposal> propose = this::propose;
    private final BiFunction<ReplicaId, Long, ReplyCompletion> replies;
    private final Consumer<@Nullable Overloaded> overloaded;

    /** Null until this replica has led an ordered stream. */
    private @Nullable AppendedStreams streams;

    /** Whether the core has refused a local proposal during this {@link #offer}. */
    private boolean refusedLocal;

    private long holdingSinceNanos = NEVER;
    private long overloadedSinceNanos = NEVER;

    /**
     * Creates the gate for one replica.
     *
     * @param step delivers an event to the core
     * @param replies supplies the completion of a forwarded proposal, by its sender and ID
     * @param overloaded receives the rejection when the queue is full, and null when it has drained
     */
    public ProposalGate(
            RaftCore core,
            ProposalValidator validator,
            ProposalMemory memory,
            RaftOptions options,
            ApplyLoad load,
            Proposals local,
            Consumer<Event> step,
            BiFunction<ReplicaId, Long, ReplyCompletion> replies,
            Consumer<@Nullable Overloaded> overloaded) {
        this.core = core;
        this.validator = validator;
        this.memory = memory;
        this.forwards = new HeldForwards(memory);
        this.options = options;
        this.timeoutNanos = options.proposalTimeout().toNanos();
        this.load = load;

        this.local = local;
        this.step = step;
        this.replies = replies;
        this.overloaded = overloaded;
    }

    /** Appends, holds or rejects a forwarded proposal, or returns false to leave it to the core. */
    public boolean intercept(ReplicaId from, ForwardProposal message, long nowNanos) {
        NotDone invalid = validator.refusal(from, message);
        if (invalid != null) {
            replies.apply(from, message.id()).invalid(invalid);
            return true;
        }
        if (!leads()) {
            release(nowNanos);
        }
        if (core.role() != Role.LEADER || message.term() != core.term()) {
            return false;
        }
        long deadlineNanos = nowNanos + timeoutNanos;
        if (!leads()
                || message.isUrgent()
                || (!isHolding() && mayAppend(message.kind(), deadlineNanos, nowNanos))) {
            append(from, message, message.after(), List.of());
        } else if (forwards.bytes() >= options.maxUncommittedBytes()
                || !memory.mayHold(forwards.heapBytes(), message.kind(), message.payload())) {
            replies.apply(from, message.id()).notDone(local.overloaded());
        } else {
            forwards.add(from, message, deadlineNanos);
            holdingSinceNanos = Math.min(holdingSinceNanos, nowNanos);
        }
        return true;
    }

    /** Follows the core's progress and role. Called in every turn, before {@link #offer}. */
    public void update(long nowNanos) {
        if (leads()) {
            window().update(core.commitIndex(), core.appliedIndex(), nowNanos);
            rejectNearDeadline(nowNanos);
        } else {
            if (window != null) {
                window.abandonRound();
            }
            release(nowNanos);
        }
    }

    /** Offers the urgent proposals to the core. Called before {@link #offer}. */
    public void offerUrgent() {
        if (local.hasUrgent()) {
            local.offerUrgent(this::proposeUrgent);
        }
    }

    /** Checks a local proposal again: the members may have been unknown, or have changed since. */
    private boolean isHeldBack(Proposal proposal) {
        NotDone refusal = validator.heldBack(proposal.kind, proposal.payload());
        if (refusal != null) {
            local.refuseOffered(refusal);
        }
        return refusal != null;
    }

    private void proposeUrgent(Proposal proposal) {
        if (isHeldBack(proposal)) {
            return;
        }
        if (leads() && !memory.mayAppend(proposal.kind, proposal.payload())) {
            local.rejectOffered(local.outOfLogMemory());
        } else {
            step.accept(new Event.ProposeUrgent(Ticket.local(proposal.id()), proposal.payload()));
        }
    }

    /** Offers waiting proposals to the core: on a leader those that fit, and elsewhere all. */
    public void offer(long nowNanos) {
        refusedLocal = false;
        if (!leads()) {
            forward(nowNanos);
            return;
        }
        local.prepareOffers();
        Overloaded noMemory = null;
        while (held() > 0 && mayAppend(firstKind(), firstDeadlineNanos(), nowNanos)) {
            if (isFirstLocal()) {
                Proposal next = local.firstWaiting();
                if (next.isFinished() || memory.mayAppend(next.kind, next.payload())) {
                    offerFirstLocal(nowNanos);
                } else {
                    noMemory = noMemory == null ? local.outOfLogMemory() : noMemory;
                    local.rejectFirst(noMemory, nowNanos);
                }
            } else {
                // The sender accepts a result for any attempt, so the retries need no entry.
                HeldForwards.Held first = forwards.removeFirst();
                append(first.from, first.message, first.after, first.retryIds);
            }
            rejectNearDeadline(nowNanos);
        }
        if (unapplied() > 0) {
            window().startRound(core.lastIndex(), nowNanos);
        }
        rejectExcess(nowNanos);
        if (held() > 0) {
            holdingSinceNanos = Math.min(holdingSinceNanos, nowNanos);
        } else {
            stopHolding();
        }
    }

    private void forward(long nowNanos) {
        if (resultBytes() == 0) {
            if (core.role() == Role.FOLLOWER) {
                local.offerForForwarding(propose);
            } else {
                local.offerAll(propose);
            }
            return;
        }
        local.prepareOffers();
        while (local.isWaiting() && !awaitsResults()) {
            offerFirstLocal(nowNanos);
        }
    }

    private void offerFirstLocal(long nowNanos) {
        Proposal next = local.firstWaiting();
        if (next.isFinished()
                || memory.hasSpaceForResult(
                        next.completion, resultBytes(), next.kind, next.payload())) {
            local.offerFirst(propose);
        } else {
            local.rejectFirst(ResultAccount.refusal(), nowNanos);
        }
    }

    /** Returns whether a follower forwards no more proposals until large results have arrived. */
    public boolean awaitsResults() {
        long bytes = resultBytes();
        return bytes > 0 && !memory.mayAwaitResult(local.forwardingCount(), bytes);
    }

    private long resultBytes() {
        return load.resultSize().bytes();
    }

    /** Returns whether proposals are waiting for the state machine. */
    public boolean isHolding() {
        return holdingSinceNanos != NEVER;
    }

    /** Returns when a held proposal must be rejected at the latest, or {@code Long.MAX_VALUE}. */
    public long deadlineNanos() {
        if (!isHolding() || held() == 0) {
            return NEVER;
        }
        // A proposal that spent its time waiting for a leader still gets half of the rest.
        long first = firstDeadlineNanos();
        return first - Math.min(share(MARGIN), (first - holdingSinceNanos) / 2);
    }

    /** Tells the senders of held proposals to retry them at the next leader. */
    public void returnForwards() {
        while (forwards.size() > 0) {
            reply(forwards.removeFirst(), ReplyCompletion::notLeader);
        }
        stopHolding();
    }

    /** Empties the queue when leadership ends. */
    private void release(long nowNanos) {
        if (!isHolding()) {
            return;
        }
        // The next leader cannot tell how long these have waited, so it gets only a short queue.
        Overloaded cause = rejection(nowNanos);
        while (held() * load.commandNanos(nowNanos) > share(SHORT_WAIT)) {
            rejectFirst(cause);
        }
        returnForwards();
    }

    private void stopHolding() {
        holdingSinceNanos = NEVER;
        if (overloadedSinceNanos != NEVER) {
            overloadedSinceNanos = NEVER;
            overloaded.accept(null);
        }
    }

    /** Opening or closing a session does not call the state machine, so it needs no window. */
    private boolean mayAppend(EntryKind kind, long deadlineNanos, long nowNanos) {
        long unapplied = unapplied();
        long waitNanos =
                window().replicationNanos() + (unapplied + 1) * window().commandNanos(nowNanos);
        // An idle state machine always gets a command, or a high estimate could never fall.
        return (kind == EntryKind.SESSION
                        || kind == EntryKind.SESSION_QUOTA
                        || (window().isOpen(unapplied)
                                && memory.mayAwaitResult(unapplied, resultBytes())))
                && (unapplied == 0
                        || CostEstimate.withMargin(waitNanos) < deadlineNanos - nowNanos);
    }

    private void rejectNearDeadline(long nowNanos) {
        long doneNanos = nowNanos + (remaining() + 1) * load.commandNanos(nowNanos);
        Overloaded cause = null;
        while (deadlineNanos() <= doneNanos) {
            cause = cause == null ? rejection(nowNanos) : cause;
            rejectFirst(cause);
        }
    }

    private void rejectFirst(Overloaded cause) {
        if (isFirstLocal()) {
            local.rejectFirst(cause, core.nowNanos());
        } else {
            reject(forwards.removeFirst(), cause);
        }
    }

    private void rejectExcess(long nowNanos) {
        Overloaded cause = null;
        while (held() > 0 && isLastTooLate(nowNanos)) {
            cause = cause == null ? rejection(nowNanos) : cause;
            if (local.lastWaitingDeadlineNanos() >= forwards.lastDeadlineNanos()) {
                local.rejectLast(cause, nowNanos);
            } else {
                reject(forwards.removeLast(), cause);
            }
        }
        if (cause != null) {
            overloadedSinceNanos = Math.min(overloadedSinceNanos, nowNanos);
            overloaded.accept(cause);
        }
    }

    private boolean isLastTooLate(long nowNanos) {
        long arrivalNanos =
                Math.max(local.lastWaitingDeadlineNanos(), forwards.lastDeadlineNanos())
                        - timeoutNanos;
        // The limit falls gradually, so that some proposals are accepted throughout.
        long cutNanos =
                arrivalNanos > overloadedSinceNanos ? (arrivalNanos - overloadedSinceNanos) / 2 : 0;
        long limitNanos = Math.max(share(SUSTAINED_WAIT), share(BURST_WAIT) - cutNanos);
        long waitNanos = expectedWaitNanos(nowNanos);
        return waitNanos > share(SHORT_WAIT) && nowNanos - arrivalNanos + waitNanos > limitNanos;
    }

    private long expectedWaitNanos(long nowNanos) {
        return (remaining() + held()) * load.commandNanos(nowNanos);
    }

    private Overloaded rejection(long nowNanos) {
        long waitNanos = Math.min(expectedWaitNanos(nowNanos), share(BURST_WAIT));
        Duration retryAfter = Duration.ofNanos(Math.max(waitNanos, share(SHORT_WAIT)) / 2);
        return new Overloaded(
                "the leader has "
                        + (unapplied() + held())
                        + " commands to commit and apply, and is not expected to finish this one"
                        + " within proposalTimeout ("
                        + options.proposalTimeout()
                        + "); nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    private void reject(HeldForwards.Held held, Overloaded cause) {
        reply(held, completion -> completion.notDone(cause));
    }

    private void reply(HeldForwards.Held held, Consumer<ReplyCompletion> outcome) {
        outcome.accept(replies.apply(held.from, held.message.id()));
        held.retryIds.forEach(id -> outcome.accept(replies.apply(held.from, id)));
    }

    private void append(ReplicaId from, ForwardProposal message, long after, List<Long> retryIds) {
        long appended = appendedPosition(message.stream());
        if (appended < after) {
            replies.apply(from, message.id()).tooEarly(appended);
            retryIds.forEach(id -> replies.apply(from, id).tooEarly(appended));
        } else if (isOvertaken(message.kind(), message.position(), appended)) {
            replies.apply(from, message.id()).notDone(Proposals.overtaken());
        } else if (leads() && !memory.mayAppend(message.kind(), message.payload())) {
            refuse(from, message, retryIds, local.outOfLogMemory());
        } else if (resultBytes() > 0
                && !memory.hasSpaceForResult(
                        replies.apply(from, message.id()),
                        resultBytes(),
                        message.kind(),
                        message.payload())) {
            refuse(from, message, retryIds, ResultAccount.refusal());
        } else {
            stepInStream(new Event.Received(from, message), message.stream(), message.position());
        }
    }

    private void refuse(
            ReplicaId from, ForwardProposal message, List<Long> retryIds, Overloaded cause) {
        replies.apply(from, message.id()).notDone(cause);
        retryIds.forEach(id -> replies.apply(from, id).notDone(cause));
    }

    private void propose(Proposal proposal) {
        if (isHeldBack(proposal)) {
            return;
        }
        Event event = new Event.Propose(Ticket.IN_ORDER, proposal.kind, proposal.payload());
        if (core.role() != Role.LEADER) {
            step.accept(event);
            return;
        }
        long appended = appendedPosition(proposal.stream());
        if (appended < proposal.after()) {
            local.offeredTooEarly(refusedLocal, core.nowNanos());
        } else if (isOvertaken(proposal.kind, proposal.position(), appended)) {
            local.rejectOffered(Proposals.overtaken());
        } else if (!stepInStream(event, proposal.stream(), proposal.position())) {
            refusedLocal = true;
        }
    }

    private long appendedPosition(long stream) {
        return stream == 0 ? 0 : streams().position(stream, core.term());
    }

    /** A session command is never overtaken: if it can still succeed, it is already in the log. */
    private static boolean isOvertaken(EntryKind kind, long position, long appendedPosition) {
        return kind == EntryKind.COMMAND && position < appendedPosition;
    }

    /** Passes a proposal to the leader's core, and returns whether that appended it. */
    private boolean stepInStream(Event proposal, long stream, long position) {
        long lastIndex = core.lastIndex();
        long term = core.term();
        step.accept(proposal);
        boolean appended = core.lastIndex() > lastIndex;
        if (appended && stream != 0) {
            streams().appended(stream, position, term);
        }
        return appended;
    }

    private ApplyWindow window() {
        if (window == null) {
            window = new ApplyWindow(load, options.proposalTimeout());
        }
        return window;
    }

    private boolean leads() {
        return core.appendsProposals();
    }

    private long unapplied() {
        return core.lastIndex() - core.appliedIndex();
    }

    /** Like {@link #unapplied}, but without the finished part of the running batch. */
    private long remaining() {
        return Math.min(unapplied(), core.lastIndex() - load.index());
    }

    private AppendedStreams streams() {
        if (streams == null) {
            streams = new AppendedStreams();
        }
        return streams;
    }

    private int held() {
        return local.waitingCount() + forwards.size();
    }

    private boolean isFirstLocal() {
        return forwards.size() == 0
                || local.firstWaitingDeadlineNanos() < forwards.firstDeadlineNanos();
    }

    private EntryKind firstKind() {
        return isFirstLocal() ? local.firstWaiting().kind : forwards.firstKind();
    }

    private long firstDeadlineNanos() {
        return Math.min(local.firstWaitingDeadlineNanos(), forwards.firstDeadlineNanos());
    }

    private long share(double ofTimeout) {
        return (long) (timeoutNanos * ofTimeout);
    }

    public void changeOptions(RaftOptions next) {
        options = next;
        timeoutNanos = next.proposalTimeout().toNanos();
        if (window != null) {
            window.changeTimeout(timeoutNanos);
        }
    }
}
