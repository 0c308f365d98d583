package dev.lockstep.raft.core.autopilot;

import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.quorum.ZoneSpread;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * How well a standby would spread a group's voters over zones. All fit equally if no zone is known.
 *
 * @param spread the verdict after its promotion
 * @param known whether its zone is known
 * @param sharing the number of live voters in its zone
 */
record ZoneFit(ZoneSpread spread, boolean known, long sharing) {
    static final Comparator<ZoneFit> WORST_FIRST =
            Comparator.comparing((ZoneFit fit) -> fit.spread.survives())
                    .thenComparing(fit -> fit.spread.fatalZones().isEmpty())
                    .thenComparingLong(fit -> -fit.sharing)
                    .thenComparing(ZoneFit::known);

    /**
     * Assesses a standby.
     *
     * @param staying the voters and joining learners that it would vote with
     */
    static ZoneFit of(
            ReplicaId standby,
            List<ReplicaId> staying,
            Function<NodeId, @Nullable String> zones,
            Predicate<NodeId> isDead) {
        List<ReplicaId> voters = new ArrayList<>(staying);
        voters.add(standby);
        String zone = zones.apply(standby.node());
        long sharing =
                staying.stream()
                        .map(ReplicaId::node)
                        .filter(isDead.negate())
                        .filter(node -> zone != null && zone.equalsIgnoreCase(zones.apply(node)))
                        .count();
        return new ZoneFit(
                ZoneSpread.of(Membership.ofVoters(voters), zones, isDead), zone != null, sharing);
    }
}
