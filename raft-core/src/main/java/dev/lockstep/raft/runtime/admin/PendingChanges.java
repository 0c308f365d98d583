package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks pending membership changes, and whether each may already have taken effect. Confined to
 * the core loop.
 */
final class PendingChanges {
    private final Map<Long, Pending> waiting = new TreeMap<>();
    private long completedIndex;

    private static final class Pending {
        final MembershipChange change;
        final Waiter<Configuration> waiter;

        /** The target of the last probe or request, or null once it has replied. */
        @Nullable ReplicaId awaited;

        /**
         * Replicas that were sent the change and have not replied. Any of them may have made it.
         */
        final Set<ReplicaId> unanswered = new HashSet<>();

        /** The term of the leader that was last sent the change. */
        long sentInTerm;

        boolean retried;

        /**
         * Whether the target of a retry may have made the change and lost track of it in a restart.
         */
        boolean mayBeForgotten;

        /** Whether the change is with the local core. */
        boolean local;

        /** The reason why the last attempt did not start. */
        String refusal = "the change has not been sent to a leader";

        int attempts;

        Pending(MembershipChange change, Waiter<Configuration> waiter) {
            this.change = change;
            this.waiter = waiter;
        }

        boolean mayHaveStarted() {
            return local || mayBeForgotten || !unanswered.isEmpty();
        }
    }

    void add(long id, MembershipChange change, Waiter<Configuration> waiter) {
        waiting.put(id, new Pending(change, waiter));
    }

    /** Returns the requested change, or null if it has completed. */
    @Nullable MembershipChange change(long id) {
        Pending pending = waiting.get(id);
        return pending == null ? null : pending.change;
    }

    /** Records that the change was submitted to the local core. */
    void submittedLocally(long id) {
        Pending pending = waiting.get(id);
        if (pending != null) {
            pending.local = true;
        }
    }

    /** Records that the change was sent to the leader of the given term. */
    void sent(long id, ReplicaId to, long term) {
        Pending pending = waiting.get(id);
        if (pending != null) {
            pending.unanswered.add(to);
            pending.sentInTerm = term;
            pending.retried = false;
        }
    }

    void resent(long id) {
        Pending pending = waiting.get(id);
        if (pending != null) {
            pending.retried = true;
        }
    }

    /** Returns whether the replica was sent the change and has not replied. */
    boolean awaitsReplyFrom(long id, ReplicaId other) {
        Pending pending = waiting.get(id);
        return pending != null && pending.unanswered.contains(other);
    }

    /** Records an outgoing probe or request, and returns its attempt number. */
    int startAttempt(long id, ReplicaId other) {
        Pending pending = waiting.get(id);
        if (pending == null) {
            return 0;
        }
        pending.awaited = other;
        return ++pending.attempts;
    }

    /** Returns whether the given attempt is the latest and has no reply. */
    boolean isUnanswered(long id, int attempt) {
        Pending pending = waiting.get(id);
        return pending != null && pending.attempts == attempt && pending.awaited != null;
    }

    /** Accepts a probe reply. Returns false unless the latest attempt was a probe to its sender. */
    boolean acceptProbeReply(long id, ReplicaId from) {
        Pending pending = waiting.get(id);
        if (pending == null || !from.equals(pending.awaited) || pending.unanswered.contains(from)) {
            return false;
        }
        pending.awaited = null;
        return true;
    }

    /** Records that the change did not start, for a transient reason. */
    void postponed(long id, String reason) {
        Pending pending = waiting.get(id);
        if (pending != null) {
            pending.local = false;
            pending.refusal = reason;
        }
    }

    /**
     * Accepts a reply to the change. Returns false if none was expected from its sender.
     *
     * @param term the sender's term if it is the leader, otherwise 0
     */
    boolean acceptReply(long id, ReplicaId from, long term) {
        Pending pending = waiting.get(id);
        if (pending == null || !pending.unanswered.remove(from)) {
            return false;
        }
        pending.mayBeForgotten |= pending.retried && term != pending.sentInTerm;
        if (from.equals(pending.awaited)) {
            pending.awaited = null;
        }
        return true;
    }

    /** Completes the change with the outcome that a leader reported. */
    void answered(ProposalReply reply) {
        switch (reply.outcome()) {
            case DONE ->
                    done(
                            reply.id(),
                            new Configuration(
                                    reply.index(), MembershipFormat.decode(reply.result()), true));
            case UNKNOWN -> fail(reply.id(), new OutcomeUnknown(reply.result().asString()));
            default -> notDone(reply.id(), reply.result().asString());
        }
    }

    /**
     * Returns the highest configuration index of a completed change. The local log may not have it
     * yet.
     */
    long completedIndex() {
        return completedIndex;
    }

    void done(long id, Configuration configuration) {
        completedIndex = Math.max(completedIndex, configuration.index());
        Pending pending = waiting.remove(id);
        if (pending != null) {
            pending.waiter.succeed(configuration);
        }
    }

    /** Fails a change that was rejected permanently. */
    void refused(long id, String reason) {
        Pending pending = waiting.get(id);
        if (pending != null) {
            pending.local = false;
        }
        notDone(id, "the membership was not changed: " + reason);
    }

    /** Fails the change. The outcome is unknown if an earlier attempt may have succeeded. */
    private void notDone(long id, String cause) {
        Pending pending = waiting.get(id);
        if (pending != null && pending.mayHaveStarted()) {
            fail(
                    id,
                    new OutcomeUnknown(
                            "an earlier attempt may have taken effect; on the last attempt "
                                    + cause));
        } else {
            fail(id, new NotDone(NotDone.Reason.REFUSED, cause));
        }
    }

    /** Stops waiting for the change. If it has started, it may still complete. */
    void abandon(long id, String cause) {
        Pending pending = waiting.get(id);
        if (pending != null && !pending.mayHaveStarted()) {
            refused(id, pending.refusal + "; " + cause);
        } else {
            unknown(id, cause);
        }
    }

    private void unknown(long id, String cause) {
        fail(
                id,
                new OutcomeUnknown(
                        cause
                                + " before the membership change was committed; it may still be"
                                + " completed or rolled back. Check the membership on the next "
                                + "leader"));
    }

    /**
     * Fails the changes that a former leader may have started, with an unknown outcome.
     *
     * @param leader the former leader, or null for this replica
     */
    void leadershipLost(@Nullable ReplicaId leader, String cause) {
        for (Map.Entry<Long, Pending> each : List.copyOf(waiting.entrySet())) {
            Pending pending = each.getValue();
            if (leader == null ? pending.local : pending.unanswered.contains(leader)) {
                unknown(each.getKey(), cause);
            }
        }
    }

    void abandonAll(String cause) {
        List<Long> ids = new ArrayList<>(waiting.keySet());
        ids.forEach(id -> abandon(id, cause));
    }

    private void fail(long id, RaftException cause) {
        Pending pending = waiting.remove(id);
        if (pending != null) {
            pending.waiter.fail(cause);
        }
    }
}
