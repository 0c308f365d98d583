package dev.lockstep.raft.quorum;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Whether a group survives the loss of any one zone: a majority of its voters must remain, in both
 * sets of a joint configuration, and one of them must not be a witness. A voter whose zone is
 * unknown may be in any zone, so it never counts as remaining. Zone names ignore letter case.
 *
 * @param survives whether the group is known to survive the loss of each zone
 * @param fatalZones the zones whose loss stops the group wherever the {@code unknown} voters are
 * @param unknown the voters whose zone is unknown
 * @param down the voters that were counted as lost already
 */
public record ZoneSpread(
        boolean survives, List<String> fatalZones, List<NodeId> unknown, List<NodeId> down) {
    public ZoneSpread {
        fatalZones = List.copyOf(fatalZones);
        unknown = List.copyOf(unknown);
        down = List.copyOf(down);
    }

    /**
     * Returns the name of a zone unchanged.
     *
     * @throws IllegalArgumentException unless it has 1 to 64 characters from {@code A-Z a-z 0-9 . _
     *     -}
     */
    public static String checkName(String zone) {
        if (!zone.matches("[A-Za-z0-9._-]{1,64}")) {
            throw new IllegalArgumentException(
                    "a zone name must have 1 to 64 characters from A-Z a-z 0-9 . _ - but is '"
                            + LogText.escape(zone)
                            + "'");
        }
        return zone;
    }

    /**
     * Assesses a membership.
     *
     * @param zones returns a node's zone, or null if it is unknown
     * @param isDown tests whether a voter is lost already
     */
    public static ZoneSpread of(
            Membership members,
            Function<NodeId, @Nullable String> zones,
            Predicate<NodeId> isDown) {
        return of(
                nodes(members.voters()),
                nodes(members.outgoing()),
                nodes(members.replicas().stream().filter(ReplicaId::isWitness).toList()),
                zones,
                isDown);
    }

    /**
     * Assesses a membership that is given by its nodes.
     *
     * @param outgoing the previous voters during joint consensus, or else empty
     * @param zones returns a node's zone, or null if it is unknown
     * @param isDown tests whether a voter is lost already
     */
    public static ZoneSpread of(
            List<NodeId> voters,
            List<NodeId> outgoing,
            Collection<NodeId> witnesses,
            Function<NodeId, @Nullable String> zones,
            Predicate<NodeId> isDown) {
        Set<NodeId> all = new TreeSet<>(voters);
        all.addAll(outgoing);
        Map<String, List<NodeId>> byZone = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        List<NodeId> unknown = new ArrayList<>();
        for (NodeId voter : all) {
            String zone = zones.apply(voter);
            (zone == null ? unknown : byZone.computeIfAbsent(zone, key -> new ArrayList<>()))
                    .add(voter);
        }
        List<NodeId> down = all.stream().filter(isDown).toList();
        Predicate<Set<NodeId>> works =
                left ->
                        hasQuorum(voters, witnesses, left)
                                && (outgoing.isEmpty() || hasQuorum(outgoing, witnesses, left));
        boolean survives = !byZone.isEmpty();
        List<String> fatal = new ArrayList<>();
        for (Map.Entry<String, List<NodeId>> zone : byZone.entrySet()) {
            Set<NodeId> left = new TreeSet<>(all);
            down.forEach(left::remove);
            zone.getValue().forEach(left::remove);
            if (!works.test(left)) {
                fatal.add(zone.getKey());
            }
            unknown.forEach(left::remove);
            survives &= works.test(left);
        }
        return new ZoneSpread(survives, fatal, unknown, down);
    }

    private static boolean hasQuorum(
            List<NodeId> voters, Collection<NodeId> witnesses, Set<NodeId> left) {
        List<NodeId> remaining = voters.stream().filter(left::contains).toList();
        return remaining.size() > voters.size() / 2 && !witnesses.containsAll(remaining);
    }

    private static List<NodeId> nodes(List<ReplicaId> replicas) {
        return replicas.stream().map(ReplicaId::node).toList();
    }

    /** Returns the verdict as the rest of a sentence that starts with one or more groups. */
    public String describe() {
        if (survives) {
            return "would survive the loss of any one zone";
        }
        String verdict =
                fatalZones.isEmpty()
                        ? "may not survive the loss of a zone"
                        : "would not survive the loss of zone " + String.join(" or ", fatalZones);
        return verdict + note("no known zone", unknown) + note("not healthy", down);
    }

    private static String note(String label, List<NodeId> nodes) {
        List<String> names = nodes.stream().map(NodeId::value).toList();
        return names.isEmpty() ? "" : " (" + label + ": " + String.join(", ", names) + ")";
    }
}
