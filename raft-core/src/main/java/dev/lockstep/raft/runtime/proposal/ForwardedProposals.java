package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.model.ReplicaId;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks proposals forwarded to a remote leader, and their reply deadlines. Each attempt has its
 * own ID. Confined to the core loop.
 */
final class ForwardedProposals {
    private static final int MAX_DOUBLINGS = 3;

    private final long timeoutNanos;

    /** The attempts that await a reply, by ID. An idle group has no map of its own. */
    private Map<Long, Attempt> awaited = Collections.emptyMap();

    /** Retried proposals, by the IDs of their earlier attempts. Null if there are none. */
    private @Nullable Map<Long, Proposal> earlier;

    /**
     * Deadlines of attempts that are retryable or were sent to a former leader, earliest first.
     * Most attempts get a reply in time, so their initial deadlines enter this queue only once the
     * earliest of them has passed. Null if there are none.
     */
    private @Nullable PriorityQueue<ReplyDeadline> deadlines;

    /** A lower bound on the initial deadlines that are not queued, or {@code Long.MAX_VALUE}. */
    private long unqueuedNanos = Long.MAX_VALUE;

    private long term;

    /** The earliest reply deadline, or {@code Long.MAX_VALUE}. */
    private long replyDeadlineNanos = Long.MAX_VALUE;

    /** One attempt to forward a proposal. */
    static final class Attempt {
        final long id;
        final ReplicaId leader;
        final Proposal proposal;

        /** The term in which it was sent. The same leader in a later term may have restarted. */
        private final long term;

        /** A reply deadline that is not queued yet, or {@code Long.MAX_VALUE}. */
        long unqueuedNanos = Long.MAX_VALUE;

        Attempt(ReplicaId leader, long term, Proposal proposal) {
            this.id = proposal.id;
            this.leader = leader;
            this.term = term;
            this.proposal = proposal;
        }

        boolean isFor(@Nullable ReplicaId present, long presentTerm) {
            return leader.equals(present) && term == presentTerm;
        }
    }

    private record ReplyDeadline(long untilNanos, Attempt sent) {}

    /** Creates a tracker with an initial reply timeout, which backs off on retries. */
    ForwardedProposals(Duration timeout) {
        this.timeoutNanos = timeout.toNanos();
    }

    long timeoutNanos() {
        return timeoutNanos;
    }

    void add(ReplicaId leader, Proposal proposal, long nowNanos) {
        Attempt sent = new Attempt(leader, term, proposal);
        if (awaited.isEmpty()) {
            awaited = new LinkedHashMap<>();
        }
        awaited.put(sent.id, sent);
        if (proposal.isRetryable()) {
            int doublings = Math.min(proposal.earlierIds().size(), MAX_DOUBLINGS);
            sent.unqueuedNanos = nowNanos + (timeoutNanos << doublings);
            unqueuedNanos = Math.min(unqueuedNanos, sent.unqueuedNanos);
            replyDeadlineNanos = Math.min(replyDeadlineNanos, unqueuedNanos);
        }
    }

    private void await(Attempt sent, long untilNanos) {
        if (deadlines == null) {
            deadlines = new PriorityQueue<>(Comparator.comparingLong(ReplyDeadline::untilNanos));
        }
        deadlines.add(new ReplyDeadline(untilNanos, sent));
        replyDeadlineNanos = Math.min(replyDeadlineNanos, untilNanos);
    }

    /** Removes and returns the proposal whose latest attempt the reply matches, or returns null. */
    @Nullable Proposal responded(ReplicaId from, long id) {
        Attempt sent = awaited.get(id);
        if (sent == null || !sent.leader.equals(from)) {
            return null;
        }
        awaited.remove(id);
        if (awaited.isEmpty()) {
            awaited = Collections.emptyMap(); // frees the table of a burst
        }
        return sent.proposal;
    }

    /** Stops waiting for the reply to the latest attempt. Returns false if none was awaited. */
    boolean withdraw(Proposal proposal) {
        return awaited.remove(proposal.id) != null;
    }

    /** Brings the reply deadline of the latest attempt forward, if a reply is awaited. */
    void awaitOnlyUntil(Proposal proposal, long untilNanos) {
        Attempt sent = awaited.get(proposal.id);
        if (sent != null) {
            await(sent, untilNanos);
        }
    }

    /** Makes the replies of a former leader due. */
    void leaderFailed(ReplicaId former, long nowNanos) {
        for (Attempt sent : awaited.values()) {
            if (sent.leader.equals(former)) {
                await(sent, nowNanos);
            }
        }
    }

    boolean awaits(long id) {
        return awaited.containsKey(id);
    }

    int size() {
        return awaited.size();
    }

    boolean isEmpty() {
        return awaited.isEmpty();
    }

    /** Returns whether an attempt that awaits a reply satisfies the predicate. */
    boolean awaits(Predicate<Attempt> predicate) {
        return awaited.values().stream().anyMatch(predicate);
    }

    /** Returns the highest sequence number of an ordered proposal that awaits a reply, or 0. */
    long lastSequence() {
        return awaited.values().stream()
                .filter(sent -> !sent.proposal.isUrgent())
                .mapToLong(sent -> sent.proposal.sequence)
                .max()
                .orElse(0);
    }

    /** Returns the proposal that used this ID for an earlier attempt, or null. */
    @Nullable Proposal triedAs(long id) {
        return earlier == null ? null : earlier.get(id);
    }

    /** Records that an earlier attempt had no effect. If none had, the proposal can be refused. */
    void refused(Proposal proposal, long id) {
        forgetEarlier(id);
        proposal.retried = proposal.earlierIds().stream().anyMatch(each -> triedAs(each) != null);
    }

    private void forgetEarlier(long id) {
        if (earlier != null && earlier.remove(id) != null && earlier.isEmpty()) {
            earlier = null;
        }
    }

    /** Starts another attempt, while still accepting a reply to the previous one. */
    void retry(Proposal proposal, long nextId) {
        if (earlier == null) {
            earlier = new HashMap<>();
        }
        earlier.put(proposal.id, proposal);
        proposal.nextId(nextId);
    }

    /** Handles a leader change. Retryable proposals do not wait for the former leader's reply. */
    void leaderChanged(
            @Nullable ReplicaId leader, long now, long nowNanos, Consumer<Proposal> again) {
        term = now;
        if (deadlines != null) {
            // A leader that was only briefly out of contact will still reply.
            deadlines.removeIf(
                    each -> !each.sent().proposal.isRetryable() && each.sent().isFor(leader, now));
        }
        for (Attempt sent : List.copyOf(awaited.values())) {
            if (sent.isFor(leader, now)) {
                continue;
            }
            if (sent.proposal.isRetryable()) {
                awaited.remove(sent.id);
                again.accept(sent.proposal);
            } else {
                await(sent, nowNanos + timeoutNanos);
            }
        }
    }

    /** Removes the attempts whose reply deadline has passed. */
    void removeOverdue(long nowNanos, Consumer<Attempt> overdue) {
        if (replyDeadlineNanos > nowNanos) {
            return;
        }
        if (unqueuedNanos <= nowNanos) {
            queueInitialDeadlines();
        }
        replyDeadlineNanos = unqueuedNanos;
        while (deadlines != null && !deadlines.isEmpty()) {
            ReplyDeadline next = deadlines.element();
            Attempt sent = next.sent();
            boolean isAwaited = sent.equals(awaited.get(sent.id));
            if (isAwaited && next.untilNanos() > nowNanos) {
                replyDeadlineNanos = Math.min(unqueuedNanos, next.untilNanos());
                return;
            }
            deadlines.remove();
            if (isAwaited) {
                awaited.remove(sent.id);
                overdue.accept(sent);
            }
        }
        deadlines = null;
    }

    private void queueInitialDeadlines() {
        unqueuedNanos = Long.MAX_VALUE;
        for (Attempt sent : awaited.values()) {
            if (sent.unqueuedNanos != Long.MAX_VALUE) {
                await(sent, sent.unqueuedNanos);
                sent.unqueuedNanos = Long.MAX_VALUE;
            }
        }
    }

    /** Returns the earliest reply deadline, or {@code Long.MAX_VALUE}. */
    long replyDeadlineNanos() {
        return replyDeadlineNanos;
    }

    /** Removes all attempts of a completed proposal. */
    void forget(Proposal proposal) {
        proposal.earlierIds().forEach(this::forgetEarlier);
        awaited.remove(proposal.id);
    }

    void clear() {
        awaited.clear();
        earlier = null;
        deadlines = null;
        unqueuedNanos = Long.MAX_VALUE;
        replyDeadlineNanos = Long.MAX_VALUE;
    }
}
