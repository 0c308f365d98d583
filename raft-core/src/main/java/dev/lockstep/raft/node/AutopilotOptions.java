package dev.lockstep.raft.node;

import dev.lockstep.raft.core.autopilot.AutopilotRules;
import dev.lockstep.raft.model.NodeId;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/**
 * Configures the autopilot, with which a leader reports unreachable members, replaces dead voters
 * with standbys, and readmits members that lost their directory. A standby is a learner with a full
 * replica. Give every host the same options, because those of a group's current leader apply.
 * Immutable.
 *
 * <p>Durations are rounded up to whole election timeouts, and to at least three.
 *
 * @see RaftHost.Builder#autopilot
 */
public final class AutopilotOptions {
    private static final Duration MAX_TIME = Duration.ofDays(365);

    final AutopilotRules rules;

    private AutopilotOptions(AutopilotRules rules) {
        this.rules = rules;
    }

    /** Returns the default options. */
    public static AutopilotOptions defaults() {
        return new AutopilotOptions(
                new AutopilotRules(
                        Duration.ofMinutes(5),
                        Duration.ofSeconds(10),
                        Integer.MAX_VALUE,
                        List.of(),
                        List.of()));
    }

    /**
     * Sets how long a voter must be silent, under one leader, before it is replaced. Choose more
     * than a restart takes. Default: 5 minutes.
     *
     * @throws IllegalArgumentException unless the time is positive and at most 365 days
     */
    public AutopilotOptions withDeadAfter(Duration time) {
        return new AutopilotOptions(
                new AutopilotRules(
                        checked("deadAfter", time),
                        rules.stableAfter(),
                        rules.minVoters(),
                        rules.standbys(),
                        rules.neverPromote()));
    }

    /**
     * Sets how long a standby must keep up before it is promoted, how long a node with an empty
     * directory must run before it is readmitted, and the least time between two changes by one
     * leader. Default: 10 seconds.
     *
     * @throws IllegalArgumentException unless the time is positive and at most 365 days
     */
    public AutopilotOptions withStableAfter(Duration time) {
        return new AutopilotOptions(
                new AutopilotRules(
                        rules.deadAfter(),
                        checked("stableAfter", time),
                        rules.minVoters(),
                        rules.standbys(),
                        rules.neverPromote()));
    }

    /**
     * Lets a dead voter be demoted when there is no standby, provided that this many voters remain.
     * A group with fewer voters promotes its standbys. By default, a group neither shrinks nor
     * grows.
     *
     * @throws IllegalArgumentException if {@code voters} is less than 3
     */
    public AutopilotOptions withMinVoters(int voters) {
        if (voters < 3) {
            throw new IllegalArgumentException(
                    "minVoters must be at least 3, because fewer survive no failure: " + voters);
        }
        return new AutopilotOptions(
                new AutopilotRules(
                        rules.deadAfter(),
                        rules.stableAfter(),
                        voters,
                        rules.standbys(),
                        rules.neverPromote()));
    }

    /**
     * Names the nodes that start as standbys. They are left out of the initial voters of new
     * groups, and ask to become learners when they open or join a group with an empty log. Default:
     * none.
     *
     * @throws IllegalArgumentException if a name is not a valid {@link NodeId}
     */
    public AutopilotOptions withStandbys(String... nodes) {
        return new AutopilotOptions(
                new AutopilotRules(
                        rules.deadAfter(),
                        rules.stableAfter(),
                        rules.minVoters(),
                        Arrays.stream(nodes).map(NodeId::of).toList(),
                        rules.neverPromote()));
    }

    /**
     * Names the learners that the autopilot must not promote, such as remote read replicas.
     * Default: none.
     *
     * @throws IllegalArgumentException if a name is not a valid {@link NodeId}
     */
    public AutopilotOptions withNeverPromote(String... nodes) {
        return new AutopilotOptions(
                new AutopilotRules(
                        rules.deadAfter(),
                        rules.stableAfter(),
                        rules.minVoters(),
                        rules.standbys(),
                        Arrays.stream(nodes).map(NodeId::of).toList()));
    }

    private static Duration checked(String option, Duration time) {
        if (time.isNegative() || time.isZero() || time.compareTo(MAX_TIME) > 0) {
            throw new IllegalArgumentException(
                    option + " must be positive and at most 365 days: " + time);
        }
        return time;
    }

    @Override
    public String toString() {
        return rules.toString();
    }
}
