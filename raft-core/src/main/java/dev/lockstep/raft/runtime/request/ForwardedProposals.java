package dev.lockstep.raft.runtime.request;

import dev.lockstep.raft.model.ReplicaId;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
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
    private final Map<Long, Forwarded> awaited = new HashMap<>();

    /** Retried proposals, by the IDs of their earlier attempts. */
    private final Map<Long, Proposal> earlier = new HashMap<>();

    /** Deadlines of attempts that are retryable or were sent to a former leader, earliest first. */
    private final PriorityQueue<ReplyDeadline> deadlines =
            new PriorityQueue<>(1, Comparator.comparingLong(ReplyDeadline::untilNanos));

    private long term;

    /** The earliest reply deadline, or {@code Long.MAX_VALUE}. */
    private long replyDeadlineNanos = Long.MAX_VALUE;

    /**
     * One attempt.
     *
     * @param term the term in which it was sent; the same leader in a later term may have restarted
     */
    record Forwarded(long id, ReplicaId leader, long term, Proposal proposal) {
        boolean isFor(@Nullable ReplicaId present, long presentTerm) {
            return leader.equals(present) && term == presentTerm;
        }
    }

    private record ReplyDeadline(long untilNanos, Forwarded sent) {}

    /** Creates a tracker with an initial reply timeout, which backs off on retries. */
    ForwardedProposals(Duration timeout) {
        this.timeoutNanos = timeout.toNanos();
    }

    void add(ReplicaId leader, Proposal proposal, long nowNanos) {
        Forwarded sent = new Forwarded(proposal.id, leader, term, proposal);
        awaited.put(sent.id(), sent);
        if (proposal.retryable) {
            int doublings = Math.min(proposal.earlierIds().size(), MAX_DOUBLINGS);
            await(sent, nowNanos + (timeoutNanos << doublings));
        }
    }

    private void await(Forwarded sent, long untilNanos) {
        deadlines.add(new ReplyDeadline(untilNanos, sent));
        replyDeadlineNanos = Math.min(replyDeadlineNanos, untilNanos);
    }

    /** Removes and returns the proposal whose latest attempt the reply matches, or returns null. */
    @Nullable Proposal answered(ReplicaId from, long id) {
        Forwarded sent = awaited.get(id);
        if (sent == null || !sent.leader().equals(from)) {
            return null;
        }
        awaited.remove(id);
        return sent.proposal();
    }

    /** Stops waiting for the reply to the latest attempt. Returns false if none was awaited. */
    boolean withdraw(Proposal proposal) {
        return awaited.remove(proposal.id) != null;
    }

    /** Brings the reply deadline of the latest attempt forward, if a reply is awaited. */
    void awaitOnlyUntil(Proposal proposal, long untilNanos) {
        Forwarded sent = awaited.get(proposal.id);
        if (sent != null) {
            await(sent, untilNanos);
        }
    }

    int size() {
        return awaited.size();
    }

    boolean isEmpty() {
        return awaited.isEmpty();
    }

    /** Returns whether an attempt that awaits a reply satisfies the predicate. */
    boolean awaits(Predicate<Forwarded> predicate) {
        return awaited.values().stream().anyMatch(predicate);
    }

    /** Returns the highest sequence number of an ordered proposal that awaits a reply, or 0. */
    long lastSequence() {
        return awaited.values().stream()
                .filter(sent -> !sent.proposal().isUrgent())
                .mapToLong(sent -> sent.proposal().sequence)
                .max()
                .orElse(0);
    }

    /** Returns the proposal that used this ID for an earlier attempt, or null. */
    @Nullable Proposal triedAs(long id) {
        return earlier.get(id);
    }

    /** Records that an earlier attempt had no effect. If none had, the proposal can be rejected. */
    void rejected(Proposal proposal, long id) {
        earlier.remove(id);
        proposal.retried = proposal.earlierIds().stream().anyMatch(earlier::containsKey);
    }

    /** Starts another attempt, while still accepting a reply to the previous one. */
    void retry(Proposal proposal, long nextId) {
        earlier.put(proposal.id, proposal);
        proposal.nextId(nextId);
    }

    /** Handles a leader change. Retryable proposals do not wait for the former leader's reply. */
    void leaderChanged(
            @Nullable ReplicaId leader, long now, long nowNanos, Consumer<Proposal> again) {
        term = now;
        // A leader that was only briefly out of contact will still reply.
        deadlines.removeIf(
                each -> !each.sent().proposal().retryable && each.sent().isFor(leader, now));
        for (Forwarded sent : List.copyOf(awaited.values())) {
            if (sent.isFor(leader, now)) {
                continue;
            }
            if (sent.proposal().retryable) {
                awaited.remove(sent.id());
                again.accept(sent.proposal());
            } else {
                await(sent, nowNanos + timeoutNanos);
            }
        }
    }

    /** Removes the attempts whose reply deadline has passed. */
    void removeOverdue(long nowNanos, Consumer<Forwarded> overdue) {
        if (replyDeadlineNanos > nowNanos) {
            return;
        }
        replyDeadlineNanos = Long.MAX_VALUE;
        for (ReplyDeadline next = deadlines.peek(); next != null; next = deadlines.peek()) {
            Forwarded sent = next.sent();
            boolean isAwaited = sent.equals(awaited.get(sent.id()));
            if (isAwaited && next.untilNanos() > nowNanos) {
                replyDeadlineNanos = next.untilNanos();
                return;
            }
            deadlines.remove();
            if (isAwaited) {
                awaited.remove(sent.id());
                overdue.accept(sent);
            }
        }
    }

    /** Returns the earliest reply deadline, or {@code Long.MAX_VALUE}. */
    long replyDeadlineNanos() {
        return replyDeadlineNanos;
    }

    /** Removes all attempts of a completed proposal. */
    void forget(Proposal proposal) {
        proposal.earlierIds().forEach(earlier::remove);
        awaited.remove(proposal.id);
    }

    void clear() {
        awaited.clear();
        earlier.clear();
        deadlines.clear();
        replyDeadlineNanos = Long.MAX_VALUE;
    }
}
