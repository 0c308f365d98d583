package dev.lockstep.raft.coordination.client.member;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.FeatureGate;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.runtime.request.DirectCalls;
import java.util.Map;

/**
 * Tells the feature gate the members' levels, and when a low level is a reason to refuse rather
 * than to wait. A member of an older version never reports its level, so only time tells it from
 * one that has just connected. This replica must also have caught up, because its log may hold a
 * command that has enabled the level already.
 */
public final class MemberLevels implements FeatureGate.Members {
    private static final long CHECK_NANOS = 250_000_000;
    private static final int CHECKS_TO_SETTLE = 6;

    private final Connection connection;
    private final RaftGroup group;
    private volatile Map<NodeId, Integer> settled = Map.of();

    // Confined to the loop.
    private Map<NodeId, Integer> latest = Map.of();
    private long unchangedChecks;
    private boolean catchingUp;

    public MemberLevels(Connection connection, RaftGroup group) {
        this.connection = connection;
        this.group = group;
    }

    @Override
    public Map<NodeId, Integer> levels() {
        return group.featureLevels();
    }

    @Override
    public boolean areSettled(Map<NodeId, Integer> levels) {
        return levels.equals(settled);
    }

    /** Checks now, and then periodically until the connection closes. */
    public void run() {
        if (connection.isClosed()) {
            return;
        }
        connection.after(CHECK_NANOS, this::run);
        Map<NodeId, Integer> levels = levels();
        if (!levels.equals(latest)) {
            latest = levels;
            unchangedChecks = 0;
            settled = Map.of();
        }
        if (++unchangedChecks > CHECKS_TO_SETTLE
                && !catchingUp
                && !areSettled(levels)
                && levels.values().stream().anyMatch(l -> l < MemberCapabilities.CURRENT_LEVEL)) {
            catchingUp = true;
            connection.on(
                    DirectCalls.start(group::awaitReady),
                    applied -> {
                        catchingUp = false;
                        settled = levels;
                    },
                    stopped -> catchingUp = false);
        }
    }
}
