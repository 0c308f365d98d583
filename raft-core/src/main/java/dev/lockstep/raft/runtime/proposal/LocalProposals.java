package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.monitor.NoLeaderCause;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.RefusalCauses;
import dev.lockstep.raft.runtime.request.ResultReceiver;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds a replica's own proposals from submission to completion, and decides whether one that did
 * not succeed fails or is retried. Confined to the core loop.
 *
 * <pre>
 *   waiting --+--> {@link AppendedProposals} (on the leader) --+--> done, not done, unknown
 *      ^      +--> {@link Forwarder} (on a follower) ----------+
 *      +---------------- retried, at once or postponed --------+
 * </pre>
 *
 * <p>A proposal that times out before it may have been forwarded or appended fails as not done.
 * After that point, a timeout or a change of leader makes its outcome unknown.
 *
 * <p>A session's proposal is instead retried until its deadline, including when the leader does not
 * reply in time. The first result completes it; the session gives every attempt the same result.
 * The leader returns a proposal that would overtake such a retry; see {@link ProposalStream}.
 */
public final class LocalProposals {
    private final long backoffNanos;
    private final PendingBytes pendingBytes;
    private final LongSupplier ids;
    private final ObjIntConsumer<Runnable> completionLoop;
    private final ProposalQueue waiting = new ProposalQueue();

    /** The waiting proposals that are {@linkplain Proposal#isUrgent urgent}. */
    private final ProposalQueue urgent = new ProposalQueue();

    /**
     * Proposals refused for overload or a full disk that cannot fail as not done, because an
     * earlier attempt may have taken effect. They back off before the next attempt.
     */
    private final ProposalQueue postponed = new ProposalQueue();

    /** When the postponed proposals are retried. Valid only while there are some. */
    private long resumeNanos;

    private long refusedBytes;
    private final ForwardedProposals forwarded;
    private final ProposalList unfinished = new ProposalList();
    private final ProposalOrder order = new ProposalOrder();
    private final ProposalStream stream = new ProposalStream();

    /** Whether a postponed proposal waits for an earlier one, so that later ones must wait too. */
    private boolean blocked;

    /** Whether a proposal has returned to {@link #waiting} since the last batch. */
    private boolean requeued;

    /** The results that {@link #deliverResults} has yet to hand over, or null. */
    private @Nullable ResultBatch results;

    /**
     * Creates the tracker for one replica.
     *
     * @param backoff the backoff for postponed proposals
     * @param timeout the initial timeout for a leader's reply
     * @param pendingBytes already includes each local proposal, and is reduced on completion
     * @param ids supplies the ID for each retry
     * @param completionLoop takes a task and the number of results that it delivers
     */
    public LocalProposals(
            Duration backoff,
            Duration timeout,
            PendingBytes pendingBytes,
            LongSupplier ids,
            ObjIntConsumer<Runnable> completionLoop) {
        this.backoffNanos = backoff.toNanos();
        this.forwarded = new ForwardedProposals(timeout);
        this.pendingBytes = pendingBytes;
        this.ids = ids;
        this.completionLoop = completionLoop;
    }

    ForwardedProposals forwarded() {
        return forwarded;
    }

    ProposalOrder order() {
        return order;
    }

    // ---- waiting ----

    /** Queues a local proposal. */
    public void add(Proposal proposal) {
        proposal.sequence = order.nextSequence();
        proposal.countIn(pendingBytes);
        unfinished.add(proposal);
        if (!proposal.isRelayed()
                && proposal.kind != EntryKind.SESSION
                && proposal.kind != EntryKind.SESSION_QUOTA) {
            stream.add(proposal);
        }
        (proposal.isUrgent() ? urgent : waiting).add(proposal);
    }

    /** Sorts the waiting proposals. Must precede appending or forwarding any of them. */
    public void startBatch() {
        order.release();
        if (requeued) {
            restoreOrder();
        }
    }

    /** Sorts the waiting proposals, and fails those that can no longer be applied in order. */
    private void restoreOrder() {
        requeued = false;
        long latest = Math.max(order.appendedSequence(), forwarded.lastSequence());
        List<Proposal> sorted = waiting.toList();
        sorted.sort(Comparator.comparingLong(each -> each.sequence));
        for (Proposal proposal : sorted) {
            if (proposal.retried && proposal.kind == EntryKind.SESSION_COMMAND) {
                latest = Math.max(latest, proposal.sequence); // an attempt may be in the log
            }
        }
        for (Proposal proposal : sorted) {
            if (proposal.isRetryable() || proposal.sequence > latest) {
                waiting.add(proposal);
            } else {
                finish(proposal, RefusalCauses.overtaken());
            }
        }
    }

    private void waitAgain(Proposal proposal) {
        (proposal.isUrgent() ? urgent : waiting).add(proposal);
        requeued |= !proposal.isUrgent();
    }

    /**
     * Returns whether a waiting proposal may be sent now. If not, it has failed or is postponed.
     */
    public boolean isStillWanted(Proposal proposal) {
        if (proposal.completion.isAbandoned()) {
            fail(
                    proposal,
                    new NotDone(
                            NotDone.Reason.CLOSED,
                            "the caller abandoned the call before its result"));
            return false;
        }
        if (blocked && !postponed.isEmpty() && !proposal.isUrgent()) {
            postponed.add(proposal);
            return false;
        }
        return true;
    }

    /** Takes a proposal out of the waiting ones, because its predecessor is not in the log. */
    public void tooEarly(Proposal proposal, long nowNanos) {
        if (proposal.isRelayed()) {
            returnToClient(proposal);
        } else {
            blocked = true;
            postpone(proposal, nowNanos);
        }
    }

    void returnToClient(Proposal proposal) {
        fail(
                proposal,
                new Overloaded(
                        "an earlier command of this client has not reached the leader's"
                                + " log, and this one must not overtake it",
                        Duration.ZERO));
    }

    /** Gives the proposals that are next an unknown outcome if they fail. */
    public void exposeFirst() {
        for (ProposalQueue queue : List.of(urgent, waiting)) {
            if (!queue.isEmpty()) {
                queue.first().exposed = true;
            }
        }
    }

    public boolean hasUrgent() {
        return !urgent.isEmpty();
    }

    public Proposal firstUrgent() {
        return urgent.first();
    }

    public boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** Returns the age of the oldest unfinished proposal, or 0. */
    public long oldestAgeNanos(long nowNanos, long timeoutNanos) {
        Proposal oldest = unfinished.oldest();
        return oldest == null ? 0 : timeoutNanos - (oldest.deadlineNanos - nowNanos);
    }

    boolean isWaiting(Proposal proposal) {
        return proposal.queue == waiting || proposal.queue == urgent;
    }

    public int waitingCount() {
        return waiting.size();
    }

    public Proposal firstWaiting() {
        return waiting.first();
    }

    public Proposal lastWaiting() {
        return waiting.last();
    }

    public long firstWaitingDeadlineNanos() {
        return waiting.isEmpty() ? Long.MAX_VALUE : waiting.first().deadlineNanos;
    }

    public long lastWaitingDeadlineNanos() {
        return waiting.isEmpty() ? Long.MIN_VALUE : waiting.last().deadlineNanos;
    }

    /** Returns when the postponed proposals are retried, or {@code Long.MAX_VALUE}. */
    public long resumeNanos() {
        return postponed.isEmpty() ? Long.MAX_VALUE : resumeNanos;
    }

    /** Requeues the postponed proposals if their backoff has elapsed. */
    public void resume(long nowNanos) {
        if (resumeNanos() <= nowNanos) {
            postponed.toList().forEach(this::waitAgain);
            blocked = false;
        }
    }

    // ---- in flight ----

    /** Returns the number of incomplete local proposals. */
    public int unfinished() {
        return unfinished.size();
    }

    /** Returns whether a local proposal has been forwarded or appended, or is being applied. */
    public boolean hasInFlight() {
        return unfinished.size() > waiting.size() + urgent.size() + postponed.size();
    }

    /** Returns the total bytes of the proposals that failed for overload or a full disk. */
    public long refusedBytes() {
        return refusedBytes;
    }

    /**
     * Returns the sequence number of the oldest incomplete proposal, of which there must be one.
     */
    long oldestSequence() {
        return Objects.requireNonNull(unfinished.oldest()).sequence;
    }

    /** Records that a proposal's entry is committed, so that it is never sent again. */
    void committed(Proposal proposal) {
        stream.remove(proposal);
    }

    // ---- outcomes ----

    /** Ends a forwarded proposal, whose result is charged to the receiver until it is delivered. */
    void succeeded(
            Proposal proposal, long index, Payload result, @Nullable ResultReceiver receiver) {
        if (results == null) {
            results = new ResultBatch(completionLoop, pendingBytes);
        }
        results.add(proposal, index, result, receiver);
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
    }

    /** Fails the proposals that are between attempts. */
    public void failWaiting(NotDone why) {
        for (ProposalQueue queue : List.of(urgent, waiting, postponed)) {
            queue.toList().forEach(proposal -> fail(proposal, why));
        }
    }

    /** Fails all proposals, because the replica has stopped. */
    public void failAll(NotDone ifNotExposed) {
        deliverResults();
        forwarded.clear();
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
    void notDone(Proposal proposal, NotDone cause) {
        if (proposal.retried || proposal.isRetryable()) {
            retryAfterNotDone(proposal);
        } else {
            finish(proposal, cause);
        }
    }

    /** Retries after an attempt that had no effect. */
    void retryAfterNotDone(Proposal proposal) {
        proposal.exposed = proposal.retried;
        requeue(proposal);
    }

    /** Fails the proposal, or postpones it if an earlier attempt may have taken effect. */
    public void refuseOrPostpone(Proposal proposal, NotDone cause, long nowNanos) {
        if (proposal.finished) {
            return;
        }
        if (!proposal.retried) {
            refusedBytes += proposal.weightBytes();
            finish(proposal, cause);
        } else {
            postpone(proposal, nowNanos);
        }
    }

    /** Ends a waiting proposal that validation has refused. */
    public void refuse(Proposal proposal, NotDone cause) {
        refuse(proposal, cause, proposal.retried || proposal.exposed);
    }

    /** Ends a refused proposal at once: retrying it would block the commands that follow it. */
    void refuse(Proposal proposal, NotDone cause, boolean mayHaveRun) {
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

    long afterBackoff(long nowNanos) {
        return nowNanos + backoffNanos;
    }

    private void postpone(Proposal proposal, long nowNanos) {
        if (postponed.isEmpty()) {
            resumeNanos = afterBackoff(nowNanos);
        }
        proposal.id = ids.getAsLong();
        postponed.add(proposal);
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

    void unknown(Proposal proposal, OutcomeUnknown cause) {
        if (proposal.isRetryable()) {
            retryAfterUnknown(proposal);
        } else {
            finish(proposal, cause);
        }
    }

    void retryAfterUnknown(Proposal proposal) {
        if (!proposal.finished) {
            proposal.retried = true;
            proposal.completion.retried();
            forwarded.retry(proposal, ids.getAsLong());
            waitAgain(proposal);
        }
    }

    /**
     * Uses a new ID, because a duplicate of the refusal could arrive after the retry is appended.
     */
    void requeue(Proposal proposal) {
        if (!proposal.finished) {
            proposal.id = ids.getAsLong();
            waitAgain(proposal);
        }
    }

    public void finish(Proposal proposal, NotDone cause) {
        if (!proposal.finished) {
            deliverResults(); // outcomes reach the completion loop in order
            end(proposal);
            proposal.completion.notDone(cause);
        }
    }

    void finish(Proposal proposal, OutcomeUnknown cause) {
        if (!proposal.finished) {
            deliverResults();
            end(proposal);
            order.mayBeAppended(proposal);
            proposal.completion.unknown(cause);
        }
    }

    void end(Proposal proposal) {
        ProposalQueue.leave(proposal);
        if (!proposal.earlierIds().isEmpty()) {
            forwarded.forget(proposal);
        }
        if (unfinished.remove(proposal)) {
            stream.remove(proposal);
            proposal.forgetPayload(); // the apply queue may keep it for long
            proposal.releaseBytes();
        }
    }
}
