package dev.lockstep.raft.core.state;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Treats a broken connection as a hint that the leader has died, so that an election can start
 * before the timeout. A hint applies to one leader in one term. It becomes active after a heartbeat
 * interval without a reconnection, and any message or connection from that leader cancels it. A
 * network blip or certificate reload therefore causes no election. The hint affects only when an
 * election runs, never who may win.
 */
public final class LeaderFailureHint {
    private final Environment env;
    private final TermState terms;
    private final KnownLeader knownLeader;
    private @Nullable ReplicaId leader;
    private long term;
    private long brokenNanos;
    private long notBeforeNanos = Long.MIN_VALUE;

    LeaderFailureHint(Environment env, TermState terms, KnownLeader knownLeader) {
        this.env = env;
        this.terms = terms;
        this.knownLeader = knownLeader;
    }

    /** Records a broken connection and returns whether it was the one to the leader. */
    public boolean disconnected(NodeId peer) {
        ReplicaId current = knownLeader.replica();
        if (current == null || !current.node().equals(peer)) {
            return false;
        }
        leader = current;
        term = terms.current();
        brokenNanos = env.now();
        return true;
    }

    public void connected(NodeId peer) {
        if (leader != null && leader.node().equals(peer)) {
            leader = null;
        }
    }

    public void heard() {
        leader = null;
    }

    /** Returns whether the current leader is presumed dead. */
    public boolean isActive() {
        return leader != null
                && leader.equals(knownLeader.replica())
                && term == terms.current()
                && env.now() - activeNanos() >= 0;
    }

    public long activeNanos() {
        return brokenNanos + env.heartbeatNanos();
    }

    /** Returns whether an early campaign is allowed: at most one in two election timeouts. */
    public boolean mayCampaignEarly() {
        return notBeforeNanos == Long.MIN_VALUE || env.now() - notBeforeNanos >= 0;
    }

    public void campaignedEarly() {
        notBeforeNanos = env.now() + 2 * env.electionTimeoutNanos();
    }
}
