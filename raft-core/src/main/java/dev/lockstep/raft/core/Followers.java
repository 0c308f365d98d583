package dev.lockstep.raft.core;

import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.quorum.Quorum;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The leader's {@link Progress} for every other member of the current configuration. Removed members are served until they have had a chance to learn of their removal; otherwise they would campaign (§4.2.3).
 */
final class Followers implements Iterable<Progress> {
    private final RaftCore core;
    private final ReadQueue rounds;

    /**
     * The first heartbeat round sent under the current configuration.
     */
    private long presentRound;

    /**
     * Silence before this time does not count, because no response was expected.
     */
    private long excusedNanos = Long.MIN_VALUE;

    private final List<Progress> all = new ArrayList<>(2);
    private final List<Farewell> farewells = new ArrayList<>();

    /**
     * A follower removed by the configuration at {@code index}.
     */
    private static final class Farewell {
        final Progress follower;
        final long index;
        long committedNanos = RaftCore.NO_DEADLINE;

        Farewell(Progress follower, long index) {
            this.follower = follower;
            this.index = index;
        }
    }

    Followers(RaftCore core, ReadQueue rounds) {
        this.core = core;
        this.rounds = rounds;
        follow();
    }

    /**
     * Updates the tracked followers to match the current configuration.
     */
    void follow() {
        Configurations.At current = core.configurations.current();
        for (ReplicaId replica : current.membership().replicas()) {
            if (!replica.equals(core.self) && of(replica) == null) {
                all.add(new Progress(replica, core.log.lastIndex() + 1, core.now()));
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
            presentRound = rounds.round();
        }
        farewells.removeIf(left -> current.membership().contains(left.follower.replica));
        for (Progress follower : all) {
            if (!current.membership().contains(follower.replica) && !isLeaving(follower)) {
                farewells.add(new Farewell(follower, current.index()));
            }
        }
    }

    /**
     * Returns whether another incarnation took the replica's node. Messages are routed by node, so the new one would receive claims about entries that it never acknowledged.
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
     * Treats a follower that responds to a recent round as alive, whatever the configuration says. A delayed message may have led an operator to replace it with an earlier incarnation.
     */
    void answered(Progress follower, long round) {
        if (follower.isReplaced() && round >= presentRound) {
            for (Progress other : all) {
                if (other.replica.node().equals(follower.replica.node())) {
                    other.setReplaced(other != follower);
                }
            }
        }
    }

    private boolean isLeaving(Progress follower) {
        for (Farewell farewell : farewells) {
            if (farewell.follower == follower) {
                return true;
            }
        }
        return false;
    }

    /**
     * Stops tracking followers whose removal is committed, once they have that entry or an election timeout has passed. Called after each round of heartbeats.
     */
    void sayFarewell() {
        long committed = core.commits.committed();
        for (Iterator<Farewell> leaving = farewells.iterator(); leaving.hasNext(); ) {
            Farewell farewell = leaving.next();
            if (farewell.index > committed) {
                continue;
            }
            if (farewell.committedNanos == RaftCore.NO_DEADLINE) {
                farewell.committedNanos = core.now();
            } else if (farewell.follower.match() >= farewell.index
                    || core.now() - farewell.committedNanos
                            >= core.options.electionTimeout().toNanos()) {
                leaving.remove();
                all.remove(farewell.follower);
            }
        }
    }

    @Override
    public Iterator<Progress> iterator() {
        return all.iterator();
    }

    /**
     * Returns the progress of exactly this incarnation, or null if it is not tracked.
     */
    @Nullable Progress of(ReplicaId replica) {
        for (int i = 0; i < all.size(); i++) {
            if (all.get(i).replica.equals(replica)) {
                return all.get(i);
            }
        }
        return null;
    }

    /**
     * Returns whether the follower is a reachable full voter that responded within the election timeout.
     */
    boolean isFit(Progress follower) {
        return core.membership().isVoter(follower.replica)
                && !follower.replica.isWitness()
                && core.isReachable(follower.replica.node())
                && core.now() - follower.heardNanos() < core.options.electionTimeout().toNanos();
    }

    /**
     * Returns how long the leader has waited for responses from a quorum.
     */
    long silenceNanos() {
        return core.now() - Math.max(excusedNanos, reached(core.now(), Progress::heardNanos));
    }

    /**
     * Restarts the measurement of {@link #silenceNanos}.
     */
    void excuseSilence() {
        excusedNanos = core.now();
    }

    boolean areAllHeardSince(long nanos) {
        for (Progress follower : all) {
            if (follower.heardNanos() < nanos) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether the followers allow quiescence: each responded recently and has the whole log, and none is being removed or has a higher priority. A disconnected minority is ignored.
     */
    boolean areSettled() {
        long timeout = core.options.electionTimeout().toNanos();
        for (Progress follower : all) {
            if (isGone(follower)) {
                continue;
            }
            boolean shouldLead =
                    isFit(follower) && follower.priority() > core.options.electionPriority();
            if (shouldLead
                    || !follower.isSettledAt(core.log.lastIndex())
                    || core.now() - follower.heardNanos() >= timeout) {
                return false;
            }
        }
        return farewells.isEmpty() && silenceNanos() < timeout;
    }

    /**
     * Returns whether the follower's host is disconnected; the transport reports its return.
     */
    boolean isGone(Progress follower) {
        return !core.isReachable(follower.replica.node());
    }

    /**
     * Returns the eligible voter with the highest match index, or null if there is none.
     * @param on the only node to consider, or null for any
     */
    @Nullable Progress freshestVoter(@Nullable NodeId on) {
        Progress best = null;
        for (Progress follower : all) {
            if ((on == null || follower.replica.node().equals(on))
                    && isFit(follower)
                    && (best == null || follower.match() > best.match())) {
                best = follower;
            }
        }
        return best;
    }

    /**
     * Returns the highest value reached by a quorum of the current configuration (§4.1). The leader's own value counts only if it is a voter (§4.2.2).
     */
    long reached(long own, ToLongFunction<Progress> theirs) {
        return Quorum.reached(
                core.membership(),
                voter -> {
                    if (voter.equals(core.self)) {
                        return own;
                    }
                    Progress follower = of(voter);
                    assert follower != null : "voter " + voter + " is not tracked";
                    return theirs.applyAsLong(follower);
                });
    }
}
