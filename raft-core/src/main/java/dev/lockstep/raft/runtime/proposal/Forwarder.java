package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.loop.MessageSender;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.request.RefusalCauses;
import dev.lockstep.raft.runtime.request.ReplyFields;
import dev.lockstep.raft.runtime.request.ResultReceiver;
import dev.lockstep.raft.runtime.result.ResultAccount;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends a follower's proposals to its leader, and acts on the replies or their absence.
 *
 * <p>After a change of leader, a forwarded proposal gets an unknown outcome from the old leader
 * when that steps down, or from this replica an election timeout after it learns of the change. If
 * the old leader is disconnected or fell silent, that wait ends a heartbeat interval after the
 * election; see {@code LeaderSilence}.
 *
 * <p>Confined to the core loop.
 */
public final class Forwarder {
    private final LocalProposals proposals;
    private final ForwardedProposals forwarded;
    private final ProposalOrder order;
    private final RefusalCauses refusals;
    private final MessageSender network;

    /** How long proposals are held for the next reply of a leader that is being replaced. */
    private final long holdNanos;

    public Forwarder(LocalProposals proposals, RefusalCauses refusals, MessageSender network) {
        this.proposals = proposals;
        this.forwarded = proposals.forwarded();
        this.order = proposals.order();
        this.refusals = refusals;
        this.network = network;
        this.holdNanos = forwarded.timeoutNanos() / 2;
    }

    /** Sends a waiting proposal once. If the transport refuses it, it keeps its place. */
    public boolean forward(Proposal proposal, ReplicaId leader, long term, long nowNanos) {
        ForwardProposal message =
                new ForwardProposal(
                        term,
                        proposal.id,
                        proposal.kind,
                        proposal.payload(),
                        proposal.stream(),
                        proposal.position(),
                        proposal.after());
        if (!network.sendSoon(leader, message)) {
            return false;
        }
        proposal.exposed = true;
        ProposalQueue.leave(proposal);
        proposal.completion.routed(PendingCall.Route.CORE_COMPLETION);
        forwarded.add(leader, proposal, nowNanos);
        return true;
    }

    /** Returns the number of proposals that await a leader's reply. */
    public int awaitedCount() {
        return forwarded.size();
    }

    /** Returns the time before which no proposal should be offered; see {@link ProposalOrder}. */
    public long holdUntilNanos() {
        return forwarded.isEmpty() ? Long.MIN_VALUE : order.holdUntilNanos();
    }

    /**
     * Handles the reply to a forwarded proposal. Ignores a late reply or one from the wrong
     * replica. A result reaches its caller after the next {@link LocalProposals#deliverResults}.
     *
     * @return whether the proposal was queued for a retry
     */
    public boolean replied(ReplicaId from, ProposalReply reply, long nowNanos) {
        Proposal proposal = forwarded.responded(from, reply.id());
        if (proposal == null) {
            Proposal tried = forwarded.triedAs(reply.id());
            if (tried != null && reply.outcome() == ProposalReply.Outcome.DONE) {
                done(tried, reply);
            } else if (tried != null
                    && (reply.outcome() == ProposalReply.Outcome.OVERLOADED
                            || reply.outcome() == ProposalReply.Outcome.NOT_LEADER)) {
                forwarded.refused(tried, reply.id());
            }
            return false;
        }
        if (reply.outcome() == ProposalReply.Outcome.NOT_LEADER
                || nowNanos < order.holdUntilNanos()) {
            order.holdUntil(nowNanos + holdNanos);
        }
        switch (reply.outcome()) {
            case DONE -> done(proposal, reply);
            case NOT_LEADER -> {
                // This attempt was sent once, and its recipient appended nothing.
                if (ReplyFields.isTooEarly(reply)) {
                    forwardedTooEarly(proposal, ReplyFields.appendedPosition(reply));
                } else {
                    proposals.retryAfterNotDone(proposal);
                }
            }
            case OVERLOADED -> {
                Proposal successor = proposal.successor;
                proposals.refuseOrPostpone(
                        proposal, refusals.overloaded(ReplyFields.retryHint(reply)), nowNanos);
                // The leader may be holding the successor, which need no longer follow this one. A
                // retry says so, unless the successor's own refusal arrives first.
                if (successor != null && proposal.finished) {
                    forwarded.awaitOnlyUntil(successor, proposals.afterBackoff(nowNanos));
                }
            }
            case DISK_FULL ->
                    proposals.refuseOrPostpone(proposal, RefusalCauses.diskFull(), nowNanos);
            case NOT_DONE -> {
                NotDone cause = ReplyFields.cause(reply);
                if (ReplyFields.isInvalid(reply)) {
                    proposals.refuse(proposal, cause, proposal.retried);
                } else {
                    proposals.notDone(proposal, cause);
                }
            }
            case UNKNOWN -> {
                OutcomeUnknown cause = new OutcomeUnknown(ReplyFields.explanation(reply));
                if (ReplyFields.hasTakenEffect(reply)) {
                    proposals.finish(proposal, cause); // a retry would get the same reply
                } else {
                    proposals.unknown(proposal, cause);
                }
            }
        }
        return proposals.isWaiting(proposal);
    }

    /** Resends the proposal, and before it the session commands that the leader is missing. */
    private void forwardedTooEarly(Proposal proposal, long appendedPosition) {
        if (proposal.isRelayed()) {
            proposal.exposed = proposal.retried;
            proposals.returnToClient(proposal);
            return;
        }
        // An attempt with a later ID was made after this one, and may still be on its way.
        for (Proposal missing = ProposalStream.predecessor(proposal);
                missing != null
                        && missing.position() > appendedPosition
                        && missing.id - proposal.id < 0
                        && forwarded.withdraw(missing);
                missing = ProposalStream.predecessor(missing)) {
            proposals.retryAfterUnknown(missing);
        }
        // The leader may accept a duplicate of the attempt.
        proposal.exposed = proposal.isRetryable();
        proposals.requeue(proposal);
    }

    private void done(Proposal proposal, ProposalReply reply) {
        if (proposal.isUrgent()) {
            proposals.end(proposal);
            // A callback of the application may be blocking the completion loop.
            proposal.completion.done(reply.index(), reply.result());
            return;
        }
        order.mayBeAppended(proposal);
        if (!proposal.isRetryable()
                && !order.trySucceed(
                        proposal.sequence, reply.index(), proposals.oldestSequence())) {
            proposals.finish(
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
            proposals.finish(proposal, ResultReceiver.dropped(reply.index(), bytes));
            return;
        }
        proposal.completion.routed(PendingCall.Route.COMPLETION);
        proposals.succeeded(proposal, reply.index(), reply.result(), receiver);
    }

    /** Handles overdue replies. Retries session proposals, and fails the others as unknown. */
    public void expireReplies(long nowNanos) {
        forwarded.removeOverdue(
                nowNanos,
                sent ->
                        proposals.unknown(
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
     * Handles a leader change. The former leader gets time to reply, because it may have
     * transferred leadership while it was still applying committed entries.
     */
    public void leaderChanged(@Nullable ReplicaId leader, long term, long nowNanos) {
        forwarded.leaderChanged(leader, term, nowNanos, proposals::retryAfterUnknown);
    }

    /** Ends the wait for a former leader at the next {@link #expireReplies}. */
    public void leaderFailed(ReplicaId former, long nowNanos) {
        forwarded.leaderFailed(former, nowNanos);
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
}
