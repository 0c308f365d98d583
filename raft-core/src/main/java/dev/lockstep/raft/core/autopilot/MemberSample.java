package dev.lockstep.raft.core.autopilot;

import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * A leader's observation of another member over one sampling interval.
 *
 * @param responded whether the member showed a sign of life and was not hung
 * @param keptUp whether it also stayed connected and holds what was committed before the interval
 * @param newcomer a non-member that has recently announced itself from the member's node
 */
public record MemberSample(
        ReplicaId member, boolean responded, boolean keptUp, @Nullable ReplicaId newcomer) {}
