package dev.lockstep.raft.admin.cluster;

import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.ZoneRisk;
import dev.lockstep.raft.admin.api.ZoneSafety;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.quorum.ZoneSpread;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Collects the groups of a survey by their {@link ZoneSpread}. */
final class ZoneVerdicts {
    private static final ZoneSpread UNDECIDED =
            new ZoneSpread(false, List.of(), List.of(), List.of());

    private ZoneVerdicts() {}

    /** Assesses the groups. Those that share a {@link GroupSafety} are assessed once. */
    static ZoneSafety of(
            Map<String, GroupSafety> groups, Function<String, @Nullable String> zones) {
        IdentityHashMap<GroupSafety, ZoneSpread> spreads = new IdentityHashMap<>();
        Map<ZoneSpread, List<String>> atRisk = new LinkedHashMap<>();
        groups.forEach(
                (name, group) -> {
                    ZoneSpread spread = spreads.computeIfAbsent(group, key -> assess(key, zones));
                    if (!spread.survives()) {
                        atRisk.computeIfAbsent(spread, key -> new ArrayList<>()).add(name);
                    }
                });
        List<ZoneRisk> risks = new ArrayList<>();
        atRisk.forEach(
                (spread, names) ->
                        risks.add(
                                new ZoneRisk(
                                        names,
                                        spread.fatalZones(),
                                        spread.unknown().stream().map(NodeId::value).toList(),
                                        describe(spread))));
        return new ZoneSafety(risks.isEmpty(), risks);
    }

    private static ZoneSpread assess(GroupSafety group, Function<String, @Nullable String> zones) {
        Members members = group.settled();
        return members == null
                ? UNDECIDED
                : ZoneSpread.of(
                        nodes(members.voters()),
                        nodes(members.outgoing()),
                        nodes(members.witnesses()),
                        node -> zones.apply(node.value()),
                        node -> !group.counted().contains(node.value()));
    }

    private static String describe(ZoneSpread spread) {
        return spread.describe()
                + (spread.equals(UNDECIDED)
                        ? " (unavailable, changing members, or committing with a witness)"
                        : "");
    }

    private static List<NodeId> nodes(List<String> names) {
        return names.stream().map(NodeId::of).toList();
    }
}
