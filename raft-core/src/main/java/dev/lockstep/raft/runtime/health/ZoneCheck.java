package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.quorum.ZoneSpread;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that each group's voters are placed to survive the loss of any one zone. A voter that is
 * down counts with its last known zone, because {@link MemberChecks} reports it already.
 */
public final class ZoneCheck {
    private static final String NAME = "zones";
    static final String SPREAD_VOTERS =
            "Spread the voters over at least three zones, with fewer than half in each: use"
                    + " 'lockstep members add NODE --all-groups' or 'lockstep members replace NODE"
                    + " NEW_NODE --all-groups', or promote a learner. A witness is enough for the"
                    + " third zone.";

    private ZoneCheck() {}

    /**
     * Checks the groups, given in the order of their names. Each membership is assessed once.
     *
     * @param connected the connected peers, which may name zones without being members
     * @param zones returns a node's zone, or null if it is unknown
     */
    public static List<HostFinding> run(
            Map<String, GroupView> groups,
            List<NodeId> connected,
            Function<NodeId, @Nullable String> zones) {
        Map<Membership, ZoneSpread> spreads = new HashMap<>();
        Map<ZoneSpread, List<String>> atRisk = new LinkedHashMap<>();
        List<String> unknown = new ArrayList<>();
        groups.forEach(
                (name, view) -> {
                    Configuration configuration = view.configuration();
                    if (configuration == null) {
                        unknown.add(name);
                        return;
                    }
                    ZoneSpread spread =
                            spreads.computeIfAbsent(
                                    configuration.membership(),
                                    members -> ZoneSpread.of(members, zones, node -> false));
                    if (!spread.survives()) {
                        atRisk.computeIfAbsent(spread, key -> new ArrayList<>()).add(name);
                    }
                });
        Stream<NodeId> members =
                spreads.keySet().stream()
                        .flatMap(each -> each.replicas().stream())
                        .map(replica -> replica.node());
        boolean zoned =
                Stream.concat(members, connected.stream())
                        .anyMatch(node -> zones.apply(node) != null);
        List<HostFinding> findings = new ArrayList<>();
        if (zoned) {
            atRisk.forEach((spread, names) -> findings.add(warning(spread, names)));
            if (!unknown.isEmpty()) {
                findings.add(
                        HostFinding.notChecked(
                                NAME, "the voters are unknown in " + Phrases.groups(unknown)));
            }
        }
        if (findings.isEmpty()) {
            findings.add(
                    HostFinding.ok(
                            NAME,
                            zoned
                                    ? "every group is placed to survive the loss of any one zone"
                                    : "no member names a zone"));
        }
        return findings;
    }

    private static HostFinding warning(ZoneSpread spread, List<String> groups) {
        return HostFinding.warning(
                        NAME,
                        Phrases.groups(groups) + " " + spread.describe(),
                        spread.fatalZones().isEmpty()
                                ? "Set the key 'zone' on each voter without one, after"
                                        + " upgrading it if necessary, and start it."
                                : SPREAD_VOTERS)
                .inGroup(groups.get(0));
    }
}
