package dev.lockstep.raft.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A change to a group's membership, whose steps take effect together (§4.3). Steps name nodes; the
 * leader determines the replica and incarnation on each.
 *
 * <p>A change may not both add a voter and remove or demote a running one, because the new voter
 * gets its vote only later. Use {@code RaftGroup.setVoters} for that.
 *
 * @param steps one or more steps, each for a different node
 * @param expected the {@link Configuration#index} that must be current for the change to be
 *     accepted, or {@link #ANY}
 */
public record MembershipChange(List<Step> steps, long expected) {
    /** The value of {@code expected} that matches any configuration. */
    public static final long ANY = -1;

    /** The operation that a step performs. */
    public enum Action {
        /** Adds a non-member as a learner, which receives the log but does not vote. */
        ADD_LEARNER,
        /**
         * Makes a non-member or learner a voter. It is a learner until it has caught up, and is
         * then promoted automatically.
         */
        ADD_VOTER,
        /** Adds a non-member as {@link #ADD_VOTER} does. An existing member keeps its role. */
        JOIN,
        /**
         * Adds a non-member that has opened the group as a witness. It is a learner until it has
         * caught up, and is then promoted automatically. To convert between a witness and a full
         * replica, remove the node and add it again with an empty directory.
         */
        ADD_WITNESS,
        /**
         * Makes a learner that has caught up a voter as part of this change. Waits for the
         * comparison of its state, and fails if the call times out first. {@link #ADD_VOTER} also
         * takes a learner, and is not limited by that timeout.
         */
        PROMOTE,
        /** Makes a voter a learner. */
        DEMOTE,
        /** Removes a member. */
        REMOVE,
        /** Replaces a member whose directory was lost with the new replica on the same node. */
        REPLACE
    }

    /** One action on one node. */
    public record Step(Action action, NodeId node) {
        @Override
        public String toString() {
            return action + " " + node;
        }
    }

    public MembershipChange {
        steps = List.copyOf(steps);
        if (steps.isEmpty()) {
            throw new IllegalArgumentException("a change needs at least one step");
        }
        Set<NodeId> named = new TreeSet<>();
        for (Step step : steps) {
            if (!named.add(step.node())) {
                throw new IllegalArgumentException(
                        step.node() + " is named twice in one change: " + steps);
            }
        }
        if (expected < ANY) {
            throw new IllegalArgumentException(
                    "the expected configuration index must be at least 0, or ANY: " + expected);
        }
    }

    /** Returns a new builder. */
    public static Builder builder() {
        return new Builder();
    }

    /** Collects the steps of a change. Builders are not thread-safe. */
    public static final class Builder {
        private final List<Step> steps = new ArrayList<>();
        private long expected = ANY;

        private Builder() {}

        /** Adds a non-voting member. See {@link Action#ADD_LEARNER}. */
        public Builder addLearner(String node) {
            return step(Action.ADD_LEARNER, node);
        }

        /**
         * Adds a voter, or promotes a learner once it has caught up. See {@link Action#ADD_VOTER}.
         */
        public Builder addVoter(String node) {
            return step(Action.ADD_VOTER, node);
        }

        /**
         * Adds a voter unless the node is already a member, as {@code RaftHost.join} does on each
         * start. See {@link Action#JOIN}.
         */
        public Builder join(String node) {
            return step(Action.JOIN, node);
        }

        /** Adds a witness. See {@link Action#ADD_WITNESS}. */
        public Builder addWitness(String node) {
            return step(Action.ADD_WITNESS, node);
        }

        /** Promotes a learner that has caught up. See {@link Action#PROMOTE}. */
        public Builder promote(String node) {
            return step(Action.PROMOTE, node);
        }

        /** Demotes a voter to a learner. */
        public Builder demote(String node) {
            return step(Action.DEMOTE, node);
        }

        /** Removes a member. */
        public Builder remove(String node) {
            return step(Action.REMOVE, node);
        }

        /** Replaces a member that lost its directory. See {@link Action#REPLACE}. */
        public Builder replace(String node) {
            return step(Action.REPLACE, node);
        }

        /**
         * Makes the change conditional on the current {@link Configuration#index}.
         *
         * @throws IllegalArgumentException if the index is negative
         */
        public Builder expecting(long configurationIndex) {
            if (configurationIndex < 0) {
                throw new IllegalArgumentException(
                        "configuration index must not be negative: "
                                + configurationIndex
                                + "; omit it for an unconditional change");
            }
            expected = configurationIndex;
            return this;
        }

        /**
         * Returns the change.
         *
         * @throws IllegalArgumentException if there are no steps or a node is named twice
         */
        public MembershipChange build() {
            return new MembershipChange(steps, expected);
        }

        private Builder step(Action action, String node) {
            steps.add(new Step(action, NodeId.of(node)));
            return this;
        }
    }
}
