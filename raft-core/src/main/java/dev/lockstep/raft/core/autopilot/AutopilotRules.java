package dev.lockstep.raft.core.autopilot;

import dev.lockstep.raft.model.NodeId;
import java.time.Duration;
import java.util.List;

/**
 * The settings of the autopilot, validated by {@code AutopilotOptions}.
 *
 * @param minVoters {@link Integer#MAX_VALUE} if a group neither shrinks nor grows
 */
public record AutopilotRules(
        Duration deadAfter,
        Duration stableAfter,
        int minVoters,
        List<NodeId> standbys,
        List<NodeId> neverPromote) {
    boolean isBelowMinimum(int voters) {
        return minVoters != Integer.MAX_VALUE && voters < minVoters;
    }
}
