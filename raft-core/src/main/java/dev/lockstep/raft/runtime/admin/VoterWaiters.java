package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Clients waiting for a node to become a voter. Confined to the core loop. */
final class VoterWaiters {
    private final List<Waiting> waiting = new ArrayList<>();

    private record Waiting(NodeId node, long fromIndex, Waiter<Configuration> waiter) {
        /**
         * A joint configuration does not count, because it still depends on the outgoing voters.
         */
        boolean isSatisfiedBy(Configuration now) {
            return now.committed()
                    && now.index() >= fromIndex
                    && !now.membership().isJoint()
                    && now.membership().voters().stream()
                            .anyMatch(voter -> voter.node().equals(node));
        }
    }

    /**
     * Adds a waiter.
     *
     * @param fromIndex the first configuration index that counts; an older configuration may name
     *     the node's previous incarnation
     * @param now the current configuration, or null before bootstrap
     */
    void add(
            NodeId node,
            long fromIndex,
            @Nullable Configuration now,
            Waiter<Configuration> waiter) {
        Waiter.sweep(waiting, Waiting::waiter);
        waiting.add(new Waiting(node, fromIndex, waiter));
        if (now != null) {
            configurationChanged(now);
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
