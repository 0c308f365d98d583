package dev.lockstep.raft.core.progress;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.quorum.Quorum;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The leader's {@link Progress} for every other member of the current configuration. Removed
 * members are served until they have had a chance to learn of their removal; otherwise they would
 * campaign (§4.2.3).
 */
public final class ProgressTracker implements Iterable<Progress> {
    private final Environment env;
    private final Configurations configurations;
    private final LogView log;
    private final CommitQueue commits;
    private final HeartbeatRounds rounds;

    /** The first heartbeat round sent under the current configuration. */
    private long configurationRound;

    /** Silence before this time does not count, because no response was expected. */
    private long silenceResetNanos = Long.MIN_VALUE;

    private List<Progress> all = List.of();
    private final List<Removal> removals = new ArrayList<>();

    /** A follower removed by the configuration at {@code index}. */
    private static final class Removal {
        final Progress follower;
        final long index;
        long committedNanos = Environment.NO_DEADLINE;

        Removal(Progress follower, long index) {
            this.follower = follower;
            this.index = index;
        }
    }

    public ProgressTracker(
            Environment env,
            Configurations configurations,
            LogView log,
            CommitQueue commits,
            HeartbeatRounds rounds) {
        this.env = env;
        this.configurations = configurations;
        this.log = log;
        this.commits = commits;
        this.rounds = rounds;
        updateMembers();
        all.forEach(Progress::markInherited);
    }

    /** Updates the tracked followers to match the current configuration. */
    public void updateMembers() {
        Configurations.At current = configurations.current();
        for (ReplicaId replica : current.membership().replicas()) {
            if (!replica.equals(env.self()) && of(replica) == null) {
                List<Progress> more = new ArrayList<>(all);
                more.add(new Progress(replica, log.lastIndex() + 1, env.now()));
                all = List.copyOf(more);
            }
        }
        boolean anyIsReplaced = false;
        for (Progress follower : all) {
            boolean replaced = isReplaced(follower.replica, current.membership());
            follower.setReplaced(replaced);
            anyIsReplaced |= replaced;
        }
        if (anyIsReplaced) {
            rounds.nextRound();
            configurationRound = rounds.round();
        }
        removals.removeIf(left -> current.membership().contains(left.follower.replica));
        for (Progress follower : all) {
            if (!current.membership().contains(follower.replica) && !isLeaving(follower)) {
                removals.add(new Removal(follower, current.index()));
            }
        }
    }

    /**
     * Returns whether another incarnation took the replica's node. Messages are routed by node, so
     * the new one would receive claims about entries that it never acknowledged.
     */
    private static boolean isReplaced(ReplicaId replica, Membership membership) {
        for (ReplicaId member : membership.replicas()) {
            if (member.node().equals(replica.node()) && !member.equals(replica)) {
                return !membership.voters().contains(replica)
                        && !membership.learners().contains(replica);
            }
        }
        return false;
    }

    /**
     * Treats a follower that responds to a recent round as alive, whatever the configuration says.
     * A delayed message may have led an operator to replace it with an earlier incarnation.
     */
    public void responded(Progress follower, long round) {
        if (follower.isReplaced() && round >= configurationRound) {
            for (Progress other : all) {
                if (other.replica.node().equals(follower.replica.node())) {
                    other.setReplaced(other != follower);
                }
            }
        }
    }

    private boolean isLeaving(Progress follower) {
        for (Removal farewell : removals) {
            if (farewell.follower == follower) {
                return true;
            }
        }
        return false;
    }

    /**
     * Stops tracking followers whose removal is committed, once they have that entry or an election
     * timeout has passed. Called after each round of heartbeats.
     */
    public void pruneRemoved() {
        if (removals.isEmpty()) {
            return;
        }
        long committed = commits.committed();
        for (Iterator<Removal> leaving = removals.iterator(); leaving.hasNext(); ) {
            Removal farewell = leaving.next();
            if (farewell.index > committed) {
                continue;
            }
            if (farewell.committedNanos == Environment.NO_DEADLINE) {
                farewell.committedNanos = env.now();
            } else if (farewell.follower.match() >= farewell.index
                    || env.now() - farewell.committedNanos >= env.electionTimeoutNanos()) {
                leaving.remove();
                all =
                        List.copyOf(
                                all.stream().filter(other -> other != farewell.follower).toList());
            }
        }
    }

    @Override
    public Iterator<Progress> iterator() {
        return all.iterator();
    }

    /**
     * Returns the followers as an immutable list, which a hot path can visit without an iterator.
     */
    public List<Progress> all() {
        return all;
    }

    /** Returns the progress of exactly this incarnation, or null if it is not tracked. */
    public @Nullable Progress of(ReplicaId replica) {
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).replica.equals(replica)) {
                return all.get(i);
            }
        }
        return null;
    }

    /**
     * Returns whether the follower is a reachable full voter that responded within the election
     * timeout.
     */
    public boolean canLead(Progress follower) {
        return configurations.membership().voters().contains(follower.replica)
                && !follower.replica.isWitness()
                && !follower.differs()
                && env.isReachable(follower.replica.node())
                && env.now() - follower.heardNanos() < env.electionTimeoutNanos();
    }

    /** Returns whether the follower is a current member, rather than removed or replaced. */
    public boolean isMember(Progress follower) {
        return !follower.isReplaced() && configurations.membership().contains(follower.replica);
    }

    public boolean isVoter(Progress follower) {
        return configurations.membership().isVoter(follower.replica);
    }

    /** Returns whether the follower is disconnected, or has been silent for an election timeout. */
    public boolean isMissing(Progress follower) {
        long since = Math.max(silenceResetNanos, follower.silentSinceNanos());
        return isDisconnected(follower) || env.now() - since >= env.stretchedTimeoutNanos();
    }

    /** Returns whether a follower has responded to this leader within an election timeout. */
    public boolean hasRespondedLately(Progress follower) {
        return follower.hasResponded()
                && env.now() - follower.silentSinceNanos() < env.stretchedTimeoutNanos();
    }

    /** Returns how long the leader has waited for responses from a quorum. */
    public long silenceNanos() {
        return env.now()
                - Math.max(silenceResetNanos, reached(env.now(), Progress::silentSinceNanos));
    }

    /** Postpones the quorum check and retransmissions, as far as the link explains the wait. */
    public void onSlowLink(Event.SlowLink link) {
        long timeout = env.electionTimeoutNanos();
        for (Progress follower : all) {
            if (!follower.replica.node().equals(link.peer())) {
                continue;
            }
            long silence = env.now() - Math.max(silenceResetNanos, follower.heardNanos());
            // The delay is measured at intervals, so it need only explain most of the silence.
            if (silence < 2 * link.roundTripNanos()) {
                follower.excuseSilence(env.now());
            }
            if (link.logBacklogNanos() > 0) {
                // The margin covers the time between emitting an append and queueing it.
                follower.inTransit(env.now() - link.logBacklogNanos() - timeout / 4, env.now());
            }
        }
    }

    /** Restarts the measurement of {@link #silenceNanos}. */
    public void resetSilence() {
        silenceResetNanos = env.now();
    }

    public boolean areAllHeardSince(long nanos) {
        for (Progress follower : all) {
            if (follower.heardNanos() < nanos) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether the followers allow quiescence: each responded recently and has the whole
     * log, and none is being removed or has a higher priority. A disconnected minority is ignored.
     */
    public boolean areSettled() {
        long timeout = env.electionTimeoutNanos();
        for (Progress follower : all) {
            if (isDisconnected(follower)) {
                continue;
            }
            boolean shouldLead =
                    canLead(follower) && follower.priority() > env.options().electionPriority();
            if (shouldLead
                    || !follower.isSettledAt(log.lastIndex())
                    || env.now() - follower.heardNanos() >= timeout) {
                return false;
            }
        }
        return removals.isEmpty() && silenceNanos() < timeout;
    }

    /** Returns whether the follower's host is disconnected; the transport reports its return. */
    public boolean isDisconnected(Progress follower) {
        return !env.isReachable(follower.replica.node());
    }

    /**
     * Returns the highest value reached by a quorum of the current configuration (§4.1). The
     * leader's own value counts only if it is a voter (§4.2.2).
     */
    public long reached(long own, ToLongFunction<Progress> theirs) {
        return Quorum.reached(
                configurations.membership(),
                voter -> {
                    if (voter.equals(env.self())) {
                        return own;
                    }
                    Progress follower = of(voter);
                    assert follower != null : "voter " + voter + " is not tracked";
                    return theirs.applyAsLong(follower);
                });
    }

    /**
     * Returns false if a quorum needs a follower and none has an uncommitted entry. That is cheaper
     * to rule out than {@link #reached} is to compute.
     */
    public boolean mayCommitMore() {
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).match() > commits.committed()) {
                return true;
            }
        }
        return configurations.membership().voters().size() == 1;
    }

    /** Returns whether the leader and the followers on these hosts form a quorum. */
    public boolean reachesQuorum(Predicate<NodeId> hosts) {
        return reached(1, follower -> hosts.test(follower.replica.node()) ? 1 : 0) > 0;
    }

    public List<ReplicaId> replicas() {
        return all.stream().map(follower -> follower.replica).toList();
    }
}
