package dev.lockstep.raft.core;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Treats a broken connection as a hint that the leader has died, so that an election can start before the timeout. A hint applies to one leader in one term. It becomes active after a heartbeat interval without a reconnection, and any message or connection from that leader cancels it. A network blip or certificate reload therefore causes no election. The hint affects only when an election runs, never who may win.
 */
final class LeaderHint {
    private final RaftCore core;
    private @Nullable ReplicaId leader;
    private long term;
    private long brokenNanos;
    private long notBeforeNanos = Long.MIN_VALUE;

    LeaderHint(RaftCore core) {
        this.core = core;
    }

    /**
     * Records a broken connection and returns whether it was the one to the leader.
     */
    boolean disconnected(NodeId peer) {
        ReplicaId current = core.leader();
        if (current == null || !current.node().equals(peer)) {
            return false;
        }
        leader = current;
        term = core.term();
        brokenNanos = core.now();
        return true;
    }

    void connected(NodeId peer) {
        if (leader != null && leader.node().equals(peer)) {
            leader = null;
        }
    }

    void heard() {
        leader = null;
    }

    /**
     * Returns whether the current leader is presumed dead.
     */
    boolean isActive() {
        return leader != null
                && leader.equals(core.leader())
                && term == core.term()
                && core.now() - activeNanos() >= 0;
    }

    long activeNanos() {
        return brokenNanos + core.options.heartbeatInterval().toNanos();
    }

    /**
     * Returns whether an early campaign is allowed: at most one in two election timeouts.
     */
    boolean mayHurry() {
        return notBeforeNanos == Long.MIN_VALUE || core.now() - notBeforeNanos >= 0;
    }

    void hurried() {
        notBeforeNanos = core.now() + 2 * core.options.electionTimeout().toNanos();
    }
}
