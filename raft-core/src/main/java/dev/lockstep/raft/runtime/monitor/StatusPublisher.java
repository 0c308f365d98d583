package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Effect.StatesCompared.Outcome;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.RaftListener;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Publishes a replica's state changes to the logger, the view and the listener. Confined to the
 * core loop.
 */
public final class StatusPublisher {
    private static final Logger LOG = Loggers.of(StatusPublisher.class);
    private static final String ON_WITNESS =
            "depends on its witness to commit: too few full replicas are keeping up";

    private final GroupId group;
    private final ReplicaId self;
    private final GroupView view;
    private final RaftListener listener;
    private final GroupLogger log;

    /** The term of the current announced leadership, or 0. */
    private long leadingTerm;

    /** The latest comparison that the view reflects. */
    private long comparedIndex;

    private @Nullable Outcome loggedOutcome;

    /** Whether the group commits with its witness because a host is restarting. */
    private boolean isWitnessExcused;

    public StatusPublisher(
            GroupId group, ReplicaId self, GroupView view, RaftListener listener, GroupLogger log) {
        this.group = group;
        this.self = self;
        this.view = view;
        this.listener = listener;
        this.log = log;
    }

    public void roleChanged(Role role, long term, @Nullable ReplicaId leader) {
        view.roleChanged(role, term, leader);
        LOG.debug("{} on {}: {} in term {}, leader {}", group, self, role, term, leader);
        listener.roleChanged(group, role, term, leader == null ? null : leader.node());
    }

    /**
     * Announces gained or lost leadership. Called after each drain.
     *
     * @param term the current term if this replica is the leader and has applied an entry of that
     *     term, otherwise 0
     */
    public void updateLeadership(long term) {
        if (term != leadingTerm) {
            long before = leadingTerm;
            leadingTerm = term;
            if (before != 0) {
                listener.leadershipLost(group, before);
            }
            if (term != 0) {
                listener.leadershipTaken(group, term);
            }
        }
    }

    public void configurationChanged(Configuration configuration) {
        if (configuration.committed()) {
            log.event(LOG, Level.INFO, "committed membership", describe(configuration));
        } else {
            LOG.debug("{} on {}: uncommitted membership{}", group, self, describe(configuration));
        }
        boolean isFromDisk = view.configuration() == null && !view.lacksRecord();
        view.participation().configured(configuration.membership(), self, isFromDisk);
        view.configurationChanged(configuration);
        listener.configurationChanged(group, configuration);
    }

    private static String describe(Configuration configuration) {
        Membership members = configuration.membership();
        return " at index "
                + configuration.index()
                + ": voters "
                + members.voters()
                + unlessEmpty("outgoing voters", members.outgoing())
                + unlessEmpty("learners", members.learners())
                + unlessEmpty("joining", members.joining());
    }

    private static String unlessEmpty(String label, List<ReplicaId> replicas) {
        return replicas.isEmpty() ? "" : ", " + label + " " + replicas;
    }

    public void warned(@Nullable Fault fault) {
        // Hosts rarely start at the same moment, so LeaderlessPeriod logs that wait only later.
        if (fault != null && fault.code() != Fault.Code.FOUNDING_WAITS) {
            log.warn(LOG, "{} on {}: {}", group, self, fault);
        }
        view.warned(fault);
        listener.warned(group, fault);
    }

    public void statesCompared(Effect.StatesCompared result) {
        Outcome outcome = result.outcome();
        String message =
                "replicas differ at index " + result.index() + ", and " + consequence(result);
        if (outcome == Outcome.RESULTS_DIFFER) {
            log.warn(
                    LOG,
                    "{}: the results that sessions retain differ between replicas at index {}. That is harmless"
                            + " after a release that changed a result; otherwise look for"
                            + " nondeterminism in apply. No replica halts",
                    group,
                    result.index());
            return;
        }
        boolean isKnown =
                outcome == Outcome.NO_MAJORITY
                        && view.stateDifference() != null
                        && loggedOutcome == outcome;
        if (outcome.isAlarm() && !isKnown) {
            loggedOutcome = outcome;
            log.error(
                    LOG,
                    "{}: {}. See {} in the troubleshooting guide. Hashes: {}",
                    group,
                    message,
                    outcome == Outcome.OUTVOTED ? "STATE_DIVERGED" : "STATES_DIFFER",
                    result.evidence());
        }
        if (result.index() >= comparedIndex) {
            comparedIndex = result.index();
            // A replica that halts has a finding of its own.
            boolean persists = outcome.isAlarm() && outcome != Outcome.OUTVOTED;
            view.statesDiffer(persists ? message + ". Hashes: " + result.evidence() : null);
        }
        if (result.isFirstAlarm()) {
            listener.statesDiffer(group, result.index(), result.evidence());
        }
    }

    private static String consequence(Effect.StatesCompared result) {
        String nodes =
                result.replicas().stream()
                        .map(replica -> replica.node().value())
                        .collect(Collectors.joining(", "));
        return switch (result.outcome()) {
            case UNDECIDED ->
                    "it is not known which is right, because "
                            + nodes
                            + " has not reported a comparable hash so far";
            case NO_MAJORITY ->
                    "no majority agrees, so none halts, and only the replicas with one of"
                            + " the states answer. Look for a release that changes a"
                            + " command's effect, or for nondeterminism in apply, such as a clock"
                            + " or a random value";
            case OUTVOTED ->
                    "a majority agrees against "
                            + nodes
                            + ", which is told to halt. The group continues with the"
                            + " majority's state. Keep that replica's directory until you know"
                            + " which side is right";
            case NEEDED_FOR_QUORUM ->
                    "a majority agrees against "
                            + nodes
                            + ", which keeps running because the quorum needs it, but"
                            + " answers nothing. Restore the other voters, and keep every directory"
                            + " until you know which side is right";
            case AGREED, RESULTS_DIFFER -> "";
        };
    }

    /** Withdraws a reported difference, because the next leader compares the states again. */
    public void forgetDifference() {
        view.statesDiffer(null);
    }

    public void reachabilityChanged(NodeId member, boolean reachable) {
        if (reachable) {
            log.event(LOG, Level.INFO, "member " + member + " is reachable again", "");
            listener.memberReachable(group, member);
        } else {
            Level level = log.isStopping(member) ? Level.INFO : Level.WARN;
            log.event(LOG, level, "member " + member + " is unreachable", "");
            listener.memberUnreachable(group, member);
        }
    }

    public void quiescenceChanged(boolean now) {
        listener.sleeps(group, now);
    }

    public void runsOnWitness(boolean now) {
        if (now != view.runsOnWitness()) {
            isWitnessExcused = now && anyVoter(log::isStopping);
            if (now) {
                log.event(LOG, isWitnessExcused ? Level.INFO : Level.WARN, ON_WITNESS, "");
            } else {
                log.event(LOG, Level.INFO, "no longer depends on its witness to commit", "");
            }
            view.runsOnWitness(now);
            listener.runsOnWitness(group, now);
        } else if (isWitnessExcused && anyVoter(log::isOverdue)) {
            isWitnessExcused = false;
            log.event(LOG, Level.WARN, ON_WITNESS, ". A host has shut down and not returned");
        }
    }

    private boolean anyVoter(Predicate<NodeId> condition) {
        Configuration configuration = view.configuration();
        return configuration != null
                && configuration.membership().voters().stream()
                        .anyMatch(voter -> condition.test(voter.node()));
    }

    public void halted(Fault fault, long term) {
        view.halted(fault, term);
        log.error(LOG, "{} on {} has stopped: {}", group, self, fault);
        listener.halted(group, fault);
    }
}
