package dev.lockstep.raft.core.election;

import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.progress.Successors;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Health;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a leader transfers leadership on its own: when its disk or state machine is stalled,
 * when its host is drained, or when a voter has a higher priority. The target must be responsive,
 * up to date and able to serve, so load that slows all replicas causes no transfer.
 */
public final class LeaderTransferPolicy {
    /** The request id of automatic transfers. */
    public static final long AUTOMATIC_ID = -1;

    private final Environment env;
    private final Health health;
    private final CommitQueue commits;
    private final ProgressTracker followers;
    private final Successors successors;
    private long nextStallTransferNanos;
    private long nextPriorityTransferNanos;

    public LeaderTransferPolicy(
            Environment env, Health health, CommitQueue commits, ProgressTracker followers) {
        this.env = env;
        this.health = health;
        this.commits = commits;
        this.followers = followers;
        this.successors = new Successors(env, followers);
        // A new leader waits, so two replicas that disagree cannot pass leadership back and forth.
        this.nextStallTransferNanos = env.now();
        this.nextPriorityTransferNanos = env.now() + 2 * env.electionTimeoutNanos();
    }

    /** Returns the follower that should lead instead, or null. Called at each heartbeat. */
    public @Nullable Progress successor() {
        long timeout = env.electionTimeoutNanos();
        long stalled = health.stalledNanos();
        Progress better = null;
        boolean leaving = stalled >= timeout || health.isDraining();
        if (leaving && env.now() - nextStallTransferNanos >= 0) {
            better = healthiest(Integer.MIN_VALUE, stalled >= timeout);
            if (better == null && stalled >= timeout) {
                better = drainedSuccessor();
            }
            nextStallTransferNanos =
                    better == null ? nextStallTransferNanos : env.now() + 2 * timeout;
        } else if (!leaving && env.now() - nextPriorityTransferNanos >= 0) {
            better = healthiest(env.options().electionPriority(), false);
            nextPriorityTransferNanos =
                    better == null ? nextPriorityTransferNanos : env.now() + 4 * timeout;
        }
        return better;
    }

    /**
     * Returns the healthy, up-to-date voters of equal priority, which would not transfer leadership
     * back.
     */
    public List<NodeId> substitutes() {
        List<NodeId> found = new ArrayList<>();
        for (Progress follower : followers) {
            if (followers.canLead(follower)
                    && keepsUp(follower)
                    && successors.canServe(follower)
                    && follower.priority() == env.options().electionPriority()) {
                found.add(follower.replica.node());
            }
        }
        return found;
    }

    /** A drained leader is better than a stalled one. */
    private @Nullable Progress drainedSuccessor() {
        Progress best = successors.best(null);
        return best != null
                        && best.isDrained()
                        && successors.isReady(best)
                        && best.match() >= commits.committed()
                ? best
                : null;
    }

    /** Under load a follower rarely has every committed entry, so entries in flight count. */
    private boolean keepsUp(Progress follower) {
        return !follower.isProbing() && follower.next() > commits.committed();
    }

    /**
     * Returns the best eligible follower above the given priority, or null.
     *
     * @param atOnce whether it must already have all committed entries, because a stalled leader
     *     cannot bring it up to date
     */
    private @Nullable Progress healthiest(int abovePriority, boolean atOnce) {
        Progress best = null;
        for (Progress follower : followers) {
            boolean fit =
                    followers.canLead(follower)
                            && (atOnce
                                    ? follower.match() >= commits.committed()
                                    : keepsUp(follower))
                            && successors.canServe(follower)
                            && follower.priority() > abovePriority;
            if (fit && (best == null || follower.isBetterThan(best))) {
                best = follower;
            }
        }
        return best;
    }
}
