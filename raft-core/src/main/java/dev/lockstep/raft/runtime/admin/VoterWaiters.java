package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Clients waiting for a node to become a voter. Confined to the core loop. */
final class VoterWaiters {
    private final List<Waiting> waiting = new ArrayList<>();

    private record Waiting(
            NodeId node,
            long fromIndex,
            Predicate<ReplicaId> isConfirmed,
            Waiter<Configuration> waiter) {
        /**
         * A joint configuration does not count, because it still depends on the outgoing voters.
         */
        boolean isSatisfiedBy(Configuration now) {
            ReplicaId member = now.membership().on(node);
            return now.committed()
                    && now.index() >= fromIndex
                    && !now.membership().isJoint()
                    && member != null
                    && now.membership().isVoter(member)
                    && (waiter.future().isDone() || isConfirmed.test(member));
        }
    }

    /**
     * Adds a waiter.
     *
     * @param fromIndex the first configuration index that counts; an older configuration may name
     *     the node's previous incarnation
     * @param isConfirmed decides whether the voter on the node counts; see {@link #recheck}
     * @param now the current configuration, or null before bootstrap
     */
    void add(
            NodeId node,
            long fromIndex,
            Predicate<ReplicaId> isConfirmed,
            @Nullable Configuration now,
            Waiter<Configuration> waiter) {
        Waiter.sweep(waiting, Waiting::waiter);
        waiting.add(new Waiting(node, fromIndex, isConfirmed, waiter));
        recheck(waiter, now);
    }

    /** Completes the waiter if it is still waiting, and its voter is confirmed now. */
    void recheck(Waiter<Configuration> waiter, @Nullable Configuration now) {
        for (int i = 0; now != null && i < waiting.size(); i++) {
            if (waiting.get(i).waiter().equals(waiter) && waiting.get(i).isSatisfiedBy(now)) {
                waiting.remove(i);
                waiter.succeed(now);
                return;
            }
        }
    }

    void configurationChanged(Configuration now) {
        List<Waiting> satisfied = waiting.stream().filter(one -> one.isSatisfiedBy(now)).toList();
        waiting.removeAll(satisfied);
        satisfied.forEach(one -> one.waiter().succeed(now));
    }

    void failAll(NotDone cause) {
        waiting.forEach(one -> one.waiter().fail(cause));
        waiting.clear();
    }
}
