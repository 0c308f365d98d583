package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.monitor.NoLeaderCause;
import dev.lockstep.raft.spi.ResultAccount;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a replica's proposals from submission to completion. Confined to the core loop. Each
 * proposal is in one state:
 *
 * <pre>
 *   waiting ----> offered to the core ----> admitted (on the leader) ----> applying ----> done
 *      ^                 |    |
 *      |   no leader     |    +-----------> forwarded to the leader ----> done, not done, unknown
 *      +-----------------+
 * </pre>
 *
 * <p>A proposal that times out before it may have been forwarded or appended fails as not done.
 * After that point, a timeout or a change of leader makes its outcome unknown.
 *
 * <p>A session's proposal is instead retried until its deadline, including when the leader does not
 * reply in time. The first result completes it; the session gives every attempt the same result.
 * The leader returns a proposal that would overtake such a retry; see {@link ProposalStream}.
 */
public final class Proposals {
    /** Stands for each queue until its first use, to keep idle groups small. Always empty. */
    private static final ArrayDeque<Proposal> UNUSED = new ArrayDeque<>(0);

    private static final Proposal[] NONE = {};

    private final long backoffNanos;
    private final Supplier<Duration> retryHint;
    private final PendingBytes pendingBytes;
    private final LongSupplier ids;
    private ArrayDeque<Proposal> waiting = UNUSED;

    /** The waiting proposals that are {@linkplain Proposal#isUrgent urgent}. */
    private ArrayDeque<Proposal> urgent = UNUSED;

    /**
     * Proposals rejected for overload or a full disk that cannot fail as not done, because an
     * earlier attempt may have taken effect. They back off before the next attempt.
     */
    private ArrayDeque<Proposal> postponed = UNUSED;

    private long refusedBytes;

    /** When the postponed proposals are retried. Valid only while there are some. */
    private long resumeNanos;

    private ArrayDeque<Proposal> offered = UNUSED;
    private ArrayDeque<Proposal> admitted = UNUSED;
    private final ForwardedProposals forwarded;
    private final ProposalList unfinished = new ProposalList();
    private final ProposalOrder order = new ProposalOrder();
    private final ProposalStream stream = new ProposalStream();

    /** Whether a postponed proposal waits for an earlier one, so that later ones must wait too. */
    private boolean blocked;

    private Effect.Refused.Reason lastRefusal = Effect.Refused.Reason.NO_LEADER;
    private long lastRefusalNanos;

    /** How long proposals are held for the next reply of a leader that is being replaced. */
    private final long holdNanos;

    /** Whether a proposal has returned to {@link #waiting} since the last offer. */
    private boolean requeued;

    /** Whether the group had used its share of this host's log at the core's last refusal. */
    private boolean isLogShareUsed;

    /** Whether the waiting proposals follow the last offered one if the core forwards it. */
    private boolean forwardsAll;

    /** The results that {@link #deliverResults} has yet to hand over, or null. */
    private @Nullable ResultBatch results;

    /**
     * Creates the tracker for one replica.
     *
     * @param backoff the backoff for postponed proposals
     * @param timeout the initial timeout for a leader's reply
     * @param retryHint supplies the delay to suggest to rejected clients
     * @param pendingBytes already includes each local proposal, and is reduced on completion
     * @param ids supplies the ID for each retry
     */
    public Proposals(
            Duration backoff,
            Duration timeout,
            Supplier<Duration> retryHint,
            PendingBytes pendingBytes,
            LongSupplier ids) {
        this.backoffNanos = backoff.toNanos();
        this.forwarded = new ForwardedProposals(timeout);
        this.holdNanos = timeout.toNanos() / 2;
        this.retryHint = retryHint;
        this.ids = ids;
        this.pendingBytes = pendingBytes;
    }

    /** Queues a local proposal. */
    public void add(Proposal proposal) {
        proposal.sequence = order.nextSequence();
        allocateQueues();
        proposal.countIn(pendingBytes);
        unfinished.add(proposal);
        if (!proposal.isRelayed()
                && proposal.kind != EntryKind.SESSION
                && proposal.kind != EntryKind.SESSION_QUOTA) {
            stream.add(proposal);
        }
        if (proposal.isUrgent()) {
            urgent = append(urgent, proposal);
        } else {
            waiting.addLast(proposal);
        }
    }

    /** Allocates the queues that every proposal passes, unless they exist. */
    @SuppressWarnings("ReferenceEquality")
    private void allocateQueues() {
        if (waiting == UNUSED) {
            waiting = new ArrayDeque<>(1);
            offered = new ArrayDeque<>(1);
            admitted = new ArrayDeque<>(1);
        }
    }

    /** Appends to a rarely used queue, and returns the queue to use from now on. */
    @SuppressWarnings("ReferenceEquality")
    private static ArrayDeque<Proposal> append(ArrayDeque<Proposal> queue, Proposal proposal) {
        ArrayDeque<Proposal> own = queue == UNUSED ? new ArrayDeque<>(1) : queue;
        own.addLast(proposal);
        return own;
    }

    /** Offers the urgent proposals. Nothing that holds up the others applies to them. */
    public void offerUrgent(Consumer<Proposal> core) {
        while (!urgent.isEmpty()) {
            offer(urgent.removeFirst(), core);
        }
    }

    public boolean hasUrgent() {
        return !urgent.isEmpty();
    }

    /** Offers all waiting proposals to the core, whose effects follow in the same order. */
    public void offerAll(Consumer<Proposal> core) {
        prepareOffers();
        while (!waiting.isEmpty()) {
            offerFirst(core);
        }
    }

    /**
     * Offers the first waiting proposal to a follower's core. The core decides alike for all of
     * them, so the others bypass it through {@link #offerNextForward}.
     */
    public void offerForForwarding(Consumer<Proposal> core) {
        prepareOffers();
        int before = offered.size();
        while (!waiting.isEmpty() && offered.size() == before) {
            offerFirst(core);
        }
        forwardsAll = offered.size() > before;
    }

    /** Offers the proposal to send after the one just forwarded. Returns false if there is none. */
    public boolean offerNextForward() {
        if (!forwardsAll || !offered.isEmpty()) {
            return false;
        }
        while (!waiting.isEmpty() && offered.isEmpty()) {
            offerFirst(proposal -> {});
        }
        forwardsAll = !offered.isEmpty();
        return forwardsAll;
    }

    /** Must precede a series of calls to {@link #offerFirst}. */
    public void prepareOffers() {
        forwardsAll = false;
        order.release();
        if (requeued) {
            restoreOrder();
        }
    }

    public void offerFirst(Consumer<Proposal> core) {
        offer(waiting.removeFirst(), core);
    }

    private void offer(Proposal proposal, Consumer<Proposal> core) {
        if (proposal.finished) {
            return;
        }
        if (proposal.completion.isAbandoned()) {
            fail(
                    proposal,
                    new NotDone(
                            NotDone.Reason.CLOSED,
                            "the caller abandoned the call before its result"));
        } else if (blocked && !postponed.isEmpty() && !proposal.isUrgent()) {
            postponed = append(postponed, proposal);
        } else {

            offered.addLast(proposal);
            core.accept(proposal);
        }
    }

    /**
     * Takes back the proposal that is being offered, because its predecessor is not in the log.
     *
     * @param afterRefusal whether the core has just refused a proposal, whose effect is still to
     *     run
     */
    public void offeredTooEarly(boolean afterRefusal, long nowNanos) {
        if (afterRefusal) {
            offered.getLast().heldBack = true;
            return;
        }
        Proposal proposal = offered.removeLast();
        if (proposal.isRelayed()) {
            returnToClient(proposal);
        } else {
            blocked = true;
            postpone(proposal, nowNanos);
        }
    }

    /** Fails the proposal that is being offered, before the core has seen it. */
    public void rejectOffered(NotDone cause) {
        finish(offered.removeLast(), cause);
    }

    /** Returns the message that forwards the next offered proposal. */
    public ForwardProposal nextForward(long term) {
        Proposal next = offered.getFirst();
        return new ForwardProposal(
                term,
                next.id,
                next.kind,
                next.payload(),
                next.stream(),
                next.position(),
                next.after());
    }

    public static NotDone overtaken() {
        return new NotDone(
                NotDone.Reason.NO_LEADER,
                "a later command overtook this one, because leadership was changing or a message was delayed; nothing was done. It is safe to retry");
    }

    private void returnToClient(Proposal proposal) {
        fail(
                proposal,
                new Overloaded(
                        "an earlier command of this client has not reached the leader's log, and this one must not overtake it",
                        Duration.ZERO));
    }

    public void rejectFirst(Overloaded cause, long nowNanos) {
        rejectOrPostpone(waiting.removeFirst(), cause, nowNanos);
    }

    public void rejectLast(Overloaded cause, long nowNanos) {
        rejectOrPostpone(waiting.removeLast(), cause, nowNanos);
    }

    /** Returns the number of proposals that await a leader's reply, or are about to. */
    public int forwardingCount() {
        return offered.size() + forwarded.size();
    }

    public int waitingCount() {
        return waiting.size();
    }

    public Proposal firstWaiting() {
        return waiting.getFirst();
    }

    public long firstWaitingDeadlineNanos() {
        return waiting.isEmpty() ? Long.MAX_VALUE : waiting.getFirst().deadlineNanos;
    }

    public long lastWaitingDeadlineNanos() {
        return waiting.isEmpty() ? Long.MIN_VALUE : waiting.getLast().deadlineNanos;
    }

    /** Sorts the waiting proposals, and fails those that can no longer be applied in order. */
    private void restoreOrder() {
        requeued = false;
        long latest = Math.max(order.appendedSequence(), forwarded.lastSequence());
        List<Proposal> sorted =
                waiting.stream().sorted(Comparator.comparingLong(each -> each.sequence)).toList();
        waiting.clear();
        for (Proposal proposal : sorted) {
            if (proposal.retried && proposal.kind == EntryKind.SESSION_COMMAND) {
                latest = Math.max(latest, proposal.sequence); // an attempt may be in the log
            }
        }
        for (Proposal proposal : sorted) {
            if (proposal.isRetryable() || proposal.sequence > latest) {
                waiting.addLast(proposal);
            } else {
                finish(proposal, overtaken());
            }
        }
    }

    private void waitAgain(Proposal proposal) {
        if (proposal.isUrgent()) {
            urgent = append(urgent, proposal);
        } else {
            waiting.addLast(proposal);
            requeued = true;
            forwardsAll = false;
        }
    }

    /** Returns the time before which no proposal should be offered; see {@link ProposalOrder}. */
    public long holdUntilNanos() {
        return forwarded.isEmpty() ? Long.MIN_VALUE : order.holdUntilNanos();
    }

    /** Returns whether forwarding the next offered proposal could overtake an earlier one. */
    public boolean wouldOvertake() {
        return (requeued || holdUntilNanos() != Long.MIN_VALUE) && !offered.getFirst().isUrgent();
    }

    /**
     * Holds proposals briefly if a former leader may still return earlier ones. A leader that has
     * crashed is disconnected, and does not delay the failover.
     */
    public void awaitFormerLeader(
            @Nullable ReplicaId leader, long term, Predicate<NodeId> connected, long nowNanos) {
        if (forwarded.awaits(
                sent -> !sent.isFor(leader, term) && connected.test(sent.leader.node()))) {
            order.holdUntil(nowNanos + holdNanos / 2); // shorter, because it may be frozen
        }
    }

    /** Returns the number of incomplete local proposals. */
    public int unfinished() {
        return unfinished.size();
    }

    /** Returns whether a local proposal has been forwarded or appended, or is being applied. */
    public boolean hasInFlight() {
        return unfinished.size() > waiting.size() + urgent.size() + postponed.size();
    }

    /**
     * Returns whether an incomplete local or forwarded proposal is in the log, waiting to be
     * applied.
     */
    public boolean hasAdmitted() {
        return admitted.stream().anyMatch(each -> !each.finished);
    }

    public boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** Returns the total bytes of the proposals that failed for overload or a full disk. */
    public long refusedBytes() {
        return refusedBytes;
    }

    /** Returns when the postponed proposals are retried, or {@code Long.MAX_VALUE}. */
    public long resumeNanos() {
        return postponed.isEmpty() ? Long.MAX_VALUE : resumeNanos;
    }

    /** Requeues the postponed proposals if their backoff has elapsed. */
    public void resume(long nowNanos) {
        if (resumeNanos() <= nowNanos) {
            postponed.forEach(this::waitAgain);
            postponed = UNUSED;
            blocked = false;
        }
    }

    /** Records that the next offered proposals were appended consecutively from a position. */
    public void admitted(LogPosition first, int count) {
        for (int offset = 0; offset < count; offset++) {
            admitNext(first, offset);
        }
    }

    private void admitNext(LogPosition first, int offset) {
        Proposal proposal = offered.removeFirst();
        proposal.exposed = true;
        order.mayBeAppended(proposal);
        if (!proposal.isRetryable()) {
            proposal.forgetPayload(); // the log has it now
        }
        proposal.completion.routed(PendingCall.Route.CORE_APPLY);
        proposal.admitted(first, offset);
        admitted.addLast(proposal);
        refuseHeldBack();
    }

    /** Tracks a proposal forwarded by another replica, which enforces the deadline. */
    public void admittedFor(Completion completion, LogPosition at) {
        allocateQueues();
        Proposal proposal = new Proposal(0, Payload.EMPTY, completion, Long.MAX_VALUE);
        proposal.admitted(at, 0);
        admitted.addLast(proposal);
    }

    public void refused(Effect.Refused.Reason reason, long nowNanos) {
        forwardsAll = false;
        lastRefusal = reason;
        lastRefusalNanos = nowNanos;
        refuse(offered.removeFirst(), reason, nowNanos);
        refuseHeldBack();
    }

    private void refuseHeldBack() {
        while (!offered.isEmpty() && offered.getFirst().heldBack) {
            Proposal proposal = offered.removeFirst();
            proposal.heldBack = false;
            refuse(proposal, lastRefusal, lastRefusalNanos);
        }
    }

    private void refuse(Proposal proposal, Effect.Refused.Reason reason, long nowNanos) {
        switch (reason) {
            case NO_LEADER -> waitAgain(proposal);
            case OVERLOADED ->
                    rejectOrPostpone(
                            proposal, isLogShareUsed ? outOfLogShare() : overloaded(), nowNanos);
            case DISK_FULL -> rejectOrPostpone(proposal, diskFull(), nowNanos);
        }
    }

    public static NotDone diskFull() {
        return new NotDone(
                NotDone.Reason.DISK_FULL,
                "the leader's disk is full, and no voter with free space has taken "
                        + "over yet; nothing was done. Free space on that disk. It is safe to "
                        + "retry");
    }

    public Overloaded overloaded() {
        return overloaded(Duration.ZERO);
    }

    /** Sets whether the refusals that follow are due to the group's share of this host's log. */
    public void logShareUsed(boolean isUsed) {
        isLogShareUsed = isUsed;
    }

    private Overloaded outOfLogShare() {
        Duration retryAfter = retryHint.get();
        return new Overloaded(
                "the group has used its share of the leader's log, and takes no writes until a"
                        + " snapshot frees space. If this lasts, run 'lockstep resources', and fix the"
                        + " snapshots of the group that holds most of log-disk, or raise storage.log-bytes"
                        + " and restart; nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    /** Returns the rejection of a leader whose host has no memory for another entry. */
    public Overloaded outOfLogMemory() {
        Duration retryAfter = retryHint.get();
        return new Overloaded(
                "the leader's entries that are not yet synced or committed fill their share of the"
                        + " memory budget (memoryBytes), so a disk or a quorum is slower than the writes;"
                        + " nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    /**
     * Uses the longer of the leader's and this host's hints, since either may be the bottleneck.
     */
    private Overloaded overloaded(Duration leadersHint) {
        Duration own = retryHint.get();
        Duration retryAfter = own.compareTo(leadersHint) < 0 ? leadersHint : own;
        return new Overloaded(
                "the leader has too many uncommitted or unapplied entries, its memory budget"
                        + " (memoryBytes) is short, or the group has used its share of the leader's log"
                        + " ('lockstep resources' shows the last two); nothing was done, try again after "
                        + retryAfter,
                retryAfter);
    }

    /** Records that the next offered proposal was forwarded, or requeues it if it was not sent. */
    public void forwarded(ReplicaId leader, boolean sent, long nowNanos) {
        Proposal proposal = offered.removeFirst();
        refuseHeldBack();
        if (proposal.finished) {
            return; // completed by the reply to an earlier attempt
        }
        if (sent) {
            proposal.exposed = true;
            proposal.completion.routed(PendingCall.Route.CORE_COMPLETION);
            forwarded.add(leader, proposal, nowNanos);
        } else {
            waitAgain(proposal);
        }
    }

    /**
     * Handles the reply to a forwarded proposal. Ignores a late reply or one from the wrong
     * replica. A result reaches its caller after the next {@link #deliverResults}.
     *
     * @param completionLoop takes a task and the number of results that it delivers
     * @return whether the proposal was queued for a retry
     */
    public boolean replied(
            ReplicaId from,
            ProposalReply reply,
            ObjIntConsumer<Runnable> completionLoop,
            long nowNanos) {
        Proposal proposal = forwarded.responded(from, reply.id());
        if (proposal == null) {
            Proposal tried = forwarded.triedAs(reply.id());
            if (tried != null && reply.outcome() == ProposalReply.Outcome.DONE) {
                done(tried, reply, completionLoop);
                waiting.remove(tried);
                postponed.remove(tried);
            } else if (tried != null
                    && (reply.outcome() == ProposalReply.Outcome.OVERLOADED
                            || reply.outcome() == ProposalReply.Outcome.NOT_LEADER)) {
                forwarded.rejected(tried, reply.id());
            }
            return false;
        }
        if (reply.outcome() == ProposalReply.Outcome.NOT_LEADER
                || nowNanos < order.holdUntilNanos()) {
            order.holdUntil(nowNanos + holdNanos);
        }
        switch (reply.outcome()) {
            case DONE -> done(proposal, reply, completionLoop);
            case NOT_LEADER -> {
                // This attempt was sent once, and its recipient appended nothing.
                if (ReplyFields.isTooEarly(reply)) {
                    forwardedTooEarly(proposal, ReplyFields.appendedPosition(reply));
                } else {
                    retryAfterNotDone(proposal);
                }
            }
            case OVERLOADED -> {
                Proposal successor = proposal.successor;
                rejectOrPostpone(proposal, overloaded(ReplyFields.retryHint(reply)), nowNanos);
                // The leader may be holding the successor, which need no longer follow this one. A
                // retry says so, unless the successor's own rejection arrives first.
                if (successor != null && proposal.finished) {
                    forwarded.awaitOnlyUntil(successor, nowNanos + backoffNanos);
                }
            }
            case DISK_FULL -> rejectOrPostpone(proposal, diskFull(), nowNanos);
            case NOT_DONE -> {
                NotDone cause = ReplyFields.cause(reply);
                if (ReplyFields.isInvalid(reply)) {
                    refuse(proposal, cause, proposal.retried);
                } else {
                    notDone(proposal, cause);
                }
            }
            case UNKNOWN -> {
                OutcomeUnknown cause = new OutcomeUnknown(ReplyFields.explanation(reply));
                if (ReplyFields.hasTakenEffect(reply)) {
                    finish(proposal, cause); // a retry would get the same reply
                } else {
                    unknown(proposal, cause);
                }
            }
        }
        return waiting.peekLast() == proposal || urgent.peekLast() == proposal;
    }

    /** Resends the proposal, and before it the session commands that the leader is missing. */
    private void forwardedTooEarly(Proposal proposal, long appendedPosition) {
        if (proposal.isRelayed()) {
            proposal.exposed = proposal.retried;
            returnToClient(proposal);
            return;
        }
        // An attempt with a later ID was made after this one, and may still be on its way.
        for (Proposal missing = ProposalStream.predecessor(proposal);
                missing != null
                        && missing.position() > appendedPosition
                        && missing.id - proposal.id < 0
                        && forwarded.withdraw(missing);
                missing = ProposalStream.predecessor(missing)) {
            retryAfterUnknown(missing);
        }
        proposal.exposed =
                proposal.isRetryable(); // the leader may accept a duplicate of the attempt
        requeue(proposal);
    }

    private void done(
            Proposal proposal, ProposalReply reply, ObjIntConsumer<Runnable> completionLoop) {
        if (proposal.isUrgent()) {
            end(proposal);
            // A callback of the application may be blocking the completion loop.
            proposal.completion.done(reply.index(), reply.result());
            return;
        }
        order.mayBeAppended(proposal);
        long oldest = Objects.requireNonNullElse(unfinished.oldest(), proposal).sequence;
        if (!proposal.isRetryable()
                && !order.trySucceed(proposal.sequence, reply.index(), oldest)) {
            finish(
                    proposal,
                    new OutcomeUnknown(
                            "the command took effect at index "
                                    + reply.index()
                                    + ", but out of order, because the network reordered it;"
                                    + " do not retry it"));
            return;
        }
        int bytes = reply.result().size();
        ResultReceiver receiver =
                bytes > ResultAccount.SMALL_BYTES ? proposal.completion.receiver() : null;
        if (receiver != null && receiver.isOverdrawn()) {
            finish(proposal, ResultReceiver.dropped(reply.index(), bytes));
            return;
        }
        proposal.completion.routed(PendingCall.Route.COMPLETION);
        if (results == null) {
            results = new ResultBatch(completionLoop, pendingBytes);
        }
        results.add(proposal, reply.index(), reply.result(), receiver);
        end(proposal);
    }

    /** Hands the results of forwarded proposals to the completion loop. Called in every turn. */
    public void deliverResults() {
        ResultBatch batch = results;
        if (batch != null) {
            results = null;
            batch.submit();
        }
    }

    /** Handles overdue replies. Retries session proposals, and fails the others as unknown. */
    public void expireReplies(long nowNanos) {
        forwarded.removeOverdue(
                nowNanos,
                sent ->
                        unknown(
                                sent.proposal,
                                new OutcomeUnknown(
                                        "the command was sent to "
                                                + sent.leader
                                                + ", which lost leadership or contact and has not "
                                                + "replied; it may still take effect")));
    }

    /** Returns whether the ID is that of a forwarded attempt that awaits its reply. */
    public boolean awaitsReply(long id) {
        return forwarded.awaits(id);
    }

    /** Returns the earliest reply deadline, or {@code Long.MAX_VALUE}. */
    public long replyDeadlineNanos() {
        return forwarded.replyDeadlineNanos();
    }

    /**
     * Returns the proposal waiting for each committed entry, or null where there is none. The array
     * is empty if no proposal waits at all. Terms are compared because one message can depose a
     * leader and commit other entries at the same indexes.
     */
    public @Nullable Proposal[] takeFor(List<Entry> entries) {
        if (admitted.isEmpty()) {
            return NONE;
        }
        @Nullable Proposal[] found = new Proposal[entries.size()];
        for (int i = 0; i < found.length && !admitted.isEmpty(); i++) {
            Entry entry = entries.get(i);
            if (admitted.peekFirst().admittedIndex() == entry.index()) {
                Proposal next = admitted.removeFirst();
                if (next.admittedTerm() == entry.term()) {
                    found[i] = next;
                    stream.remove(next);
                    next.completion.routed(PendingCall.Route.APPLY);
                } else {
                    notDone(
                            next,
                            new NotDone(
                                    NotDone.Reason.OVERWRITTEN,
                                    "the command was appended at "
                                            + next.admittedAt()
                                            + ", and the next leader committed another in its"
                                            + " place; nothing was done"));
                }
            }
        }
        return found;
    }

    /** Removes proposals that the applier has completed. */
    public void finished(@Nullable Proposal[] applied) {
        for (Proposal proposal : applied) {
            if (proposal != null) {
                end(proposal);
            }
        }
    }

    /**
     * Handles a snapshot that replaces the entries up to an index. Proposals in that range are
     * never applied here, so their outcome is unknown. A session's proposal is retried and finds
     * its result in the restored session.
     */
    public void coveredBySnapshot(long index) {
        while (!admitted.isEmpty() && admitted.peekFirst().admittedIndex() <= index) {
            Proposal passed = admitted.removeFirst();
            unknown(
                    passed,
                    new OutcomeUnknown(
                            "the command was appended at "
                                    + passed.admittedAt()
                                    + ", and this replica installed a snapshot that covers that"
                                    + " index; it may have taken effect"));
        }
    }

    /** Handles lost leadership. Proposals after the commit index may or may not be committed. */
    public void leadershipLost(long commitIndex) {
        while (!admitted.isEmpty() && admitted.peekLast().admittedIndex() > commitIndex) {
            Proposal lost = admitted.removeLast();
            unknown(lost, leadershipEnded(lost.admittedAt()));
        }
    }

    private static OutcomeUnknown leadershipEnded(LogPosition at) {
        return new OutcomeUnknown(
                "the command was appended at "
                        + at
                        + ", but the leader lost leadership before it was known to be "
                        + "committed; it may still take effect");
    }

    /**
     * Handles a leader change. The former leader gets time to reply, because it may have
     * transferred leadership while it was still applying committed entries.
     */
    public void leaderChanged(@Nullable ReplicaId leader, long term, long nowNanos) {
        forwarded.leaderChanged(leader, term, nowNanos, this::retryAfterUnknown);
    }

    /** Returns the earliest proposal deadline, or {@code Long.MAX_VALUE}. */
    public long deadlineNanos() {
        Proposal oldest = unfinished.oldest();
        return oldest == null ? Long.MAX_VALUE : oldest.deadlineNanos;
    }

    public void expire(long nowNanos, @Nullable String noLeaderCause) {
        Proposal oldest = unfinished.oldest();
        while (oldest != null && oldest.deadlineNanos <= nowNanos) {
            if (oldest.exposed) {
                forwarded.forget(oldest);
                finish(
                        oldest,
                        new OutcomeUnknown(
                                NoLeaderCause.append(
                                        "no result before the deadline; the command may still take"
                                                + " effect",
                                        noLeaderCause)));
            } else {
                finish(
                        oldest,
                        new NotDone(
                                NotDone.Reason.NO_LEADER,
                                NoLeaderCause.append(
                                        "no leader could be reached before the deadline; nothing was"
                                                + " done",
                                        noLeaderCause)));
            }
            oldest = unfinished.oldest();
        }
        waiting.removeIf(proposal -> proposal.finished);
        urgent.removeIf(proposal -> proposal.finished);
        postponed.removeIf(proposal -> proposal.finished);
    }

    /** Fails all proposals, because the replica has stopped. */
    public void failAll(NotDone ifNotExposed) {
        deliverResults();
        forwardsAll = false;
        leadershipLost(-1);
        forwarded.clear();
        waiting.clear();
        urgent = UNUSED;
        postponed = UNUSED;
        offered.forEach(proposal -> proposal.exposed = true); // a failed core may have appended it
        offered.clear();
        for (Proposal oldest = unfinished.oldest(); oldest != null; oldest = unfinished.oldest()) {
            if (oldest.exposed) {
                finish(
                        oldest,
                        new OutcomeUnknown(
                                "this replica stopped before the outcome was known: "
                                        + ifNotExposed.getMessage()));
            } else {
                finish(oldest, ifNotExposed);
            }
        }
    }

    /** Handles an attempt that had no effect. A session's proposal is retried; any other fails. */
    private void notDone(Proposal proposal, NotDone cause) {
        if (proposal.retried || proposal.isRetryable()) {
            retryAfterNotDone(proposal);
        } else {
            finish(proposal, cause);
        }
    }

    /** Retries after an attempt that had no effect. */
    private void retryAfterNotDone(Proposal proposal) {
        proposal.exposed = proposal.retried;
        requeue(proposal);
    }

    /** Fails the proposal, or postpones it if an earlier attempt may have taken effect. */
    private void rejectOrPostpone(Proposal proposal, NotDone cause, long nowNanos) {
        if (!proposal.retried) {
            refusedBytes += proposal.finished ? 0 : proposal.weightBytes();
            finish(proposal, cause);
        } else if (!proposal.finished) {
            postpone(proposal, nowNanos);
        }
    }

    /** Ends the proposal that is being offered, because validation has refused it. */
    public void refuseOffered(NotDone cause) {
        Proposal proposal = offered.removeLast();
        refuse(proposal, cause, proposal.retried || proposal.exposed);
    }

    /** Ends a refused proposal at once: retrying it would block the commands that follow it. */
    private void refuse(Proposal proposal, NotDone cause, boolean mayHaveRun) {
        if (mayHaveRun) {
            finish(
                    proposal,
                    new OutcomeUnknown(
                            "a retry was refused, but an earlier attempt may have taken effect."
                                    + " The refusal: "
                                    + cause.getMessage()));
        } else {
            finish(proposal, cause);
        }
    }

    private void postpone(Proposal proposal, long nowNanos) {
        if (postponed.isEmpty()) {
            resumeNanos = nowNanos + backoffNanos;
        }
        proposal.id = ids.getAsLong();
        postponed = append(postponed, proposal);
    }

    /** Ends a proposal between attempts. Its outcome is unknown if one of them may have run. */
    private void fail(Proposal proposal, NotDone cause) {
        if (proposal.exposed) {
            finish(
                    proposal,
                    new OutcomeUnknown(
                            cause.getMessage() + "; an earlier attempt may still take effect"));
        } else {
            finish(proposal, cause);
        }
    }

    private void unknown(Proposal proposal, OutcomeUnknown cause) {
        if (proposal.isRetryable()) {
            retryAfterUnknown(proposal);
        } else {
            finish(proposal, cause);
        }
    }

    private void retryAfterUnknown(Proposal proposal) {
        if (!proposal.finished) {
            proposal.retried = true;
            proposal.completion.retried();
            forwarded.retry(proposal, ids.getAsLong());
            waitAgain(proposal);
        }
    }

    /**
     * Uses a new ID, because a duplicate of the rejection could arrive after the retry is appended.
     */
    private void requeue(Proposal proposal) {
        if (!proposal.finished) {
            proposal.id = ids.getAsLong();
            waitAgain(proposal);
        }
    }

    private void finish(Proposal proposal, NotDone cause) {
        if (!proposal.finished) {
            deliverResults(); // outcomes reach the completion loop in order
            end(proposal);
            proposal.completion.notDone(cause);
        }
    }

    private void finish(Proposal proposal, OutcomeUnknown cause) {
        if (!proposal.finished) {
            deliverResults();
            end(proposal);
            order.mayBeAppended(proposal);
            proposal.completion.unknown(cause);
        }
    }

    private void end(Proposal proposal) {
        if (!proposal.earlierIds().isEmpty()) {
            forwarded.forget(proposal);
        }
        if (unfinished.remove(proposal)) {
            stream.remove(proposal);
            proposal.forgetPayload(); // the admitted or apply queue may keep it for long
            proposal.releaseBytes();
        }
    }
}
