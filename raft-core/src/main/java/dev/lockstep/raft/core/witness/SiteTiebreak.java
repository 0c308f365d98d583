package dev.lockstep.raft.core.witness;

import dev.lockstep.raft.core.health.TransferBackoff;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.model.NodeId;
import java.util.Map;
import java.util.TreeMap;

/**
 * Brings all groups to one side when two sites lose their link but both reach a witness. The side
 * with the lowest node ID wins: unlike a priority, that is the same for every group.
 *
 * <p>A leader on the other side <em>yields</em>. It commits nothing through the witness, which
 * would leave the winners' logs too short, and frees the witness to vote. It keeps leading until it
 * is deposed, so a break that ends before an election timer expires changes nothing.
 *
 * <p>Yielding starts after the silence at which a leader counts as cut off, and lasts for the
 * second wait of {@code TransferBackoff}.
 *
 * <p>A leader yields if the full voter with the lowest node ID is silent, and the silent voters
 * respond to probes through the witness and form a quorum with it. It then marks its heartbeats
 * {@code cutOff}, to which a witness responds without a lease promise. A leader does not yield if
 * it already runs on the witness, or if its host leads all of its groups that have one.
 */
public final class SiteTiebreak {
    private final Environment env;
    private final Outbox outbox;
    private final TransferBackoff transfers;
    private final ProgressTracker followers;

    /** When each silent voter last responded through a witness. */
    private final Map<NodeId, Long> relayedNanos = new TreeMap<>();

    /** When to stop waiting for the other side. Set once per break. */
    private long untilNanos = Environment.NO_DEADLINE;

    private boolean yielding;

    public SiteTiebreak(
            Environment env, Outbox outbox, TransferBackoff transfers, ProgressTracker followers) {
        this.env = env;
        this.outbox = outbox;
        this.transfers = transfers;
        this.followers = followers;
    }

    public boolean isYielding() {
        return yielding;
    }

    /**
     * Returns whether the break has lasted, so that a mere reconnection cannot depose the leader.
     */
    public boolean freesVotes() {
        if (!yielding) {
            return false;
        }
        // The witness must know by the time that the first election timer can expire.
        long heard =
                followers.reached(
                        env.now(), each -> isFullVoter(each) ? each.heardNanos() : Progress.NEVER);
        return heard <= env.now() + env.heartbeatNanos() - env.electionTimeoutNanos();
    }

    /** Probes the silent voters through the witnesses, and decides whether to yield. */
    public void onHeartbeat() {
        yielding = false;
        if (followers.reached(1, each -> isFullVoter(each) && !isSilent(each) ? 1 : 0) > 0) {
            untilNanos = Environment.NO_DEADLINE;
            relayedNanos.clear();
        } else if (env.now() < untilNanos && isLowestSilent()) {
            probe();
            yielding = followers.reached(0, each -> wouldElect(each) ? 1 : 0) > 0;
            if (yielding) {
                untilNanos = Math.min(untilNanos, env.now() + transfers.secondNanos());
            }
        }
    }

    /** Records a response that a witness has relayed. */
    public void onResponse(NodeId member) {
        relayedNanos.put(member, env.now());
    }

    private boolean isLowestSilent() {
        NodeId lowest = env.self().node();
        boolean silent = false;
        for (Progress voter : followers) {
            if (isFullVoter(voter) && voter.replica.node().compareTo(lowest) < 0) {
                lowest = voter.replica.node();
                silent = isSilent(voter);
            }
        }
        return silent;
    }

    private void probe() {
        for (Progress witness : followers) {
            for (Progress voter : followers) {
                if (witness.replica.isWitness() && isFullVoter(voter) && isSilent(voter)) {
                    outbox.send(witness.replica, new ReachProbe(voter.replica.node(), false));
                }
            }
        }
    }

    private boolean wouldElect(Progress voter) {
        if (voter.replica.isWitness()) {
            return !followers.isMissing(voter);
        }
        Long nanos = relayedNanos.get(voter.replica.node());
        return isSilent(voter) && nanos != null && env.now() - nanos < env.stretchedTimeoutNanos();
    }

    private boolean isFullVoter(Progress follower) {
        return followers.isVoter(follower) && !follower.replica.isWitness();
    }

    /** Half of the time after which the group would run on the witness is left for the probes. */
    private boolean isSilent(Progress follower) {
        return env.now() - follower.heardNanos() >= env.electionTimeoutNanos() / 2;
    }
}
