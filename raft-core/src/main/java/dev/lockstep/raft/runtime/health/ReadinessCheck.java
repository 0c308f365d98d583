package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reports the groups that do not serve although they have no fault, and a drained host. */
public final class ReadinessCheck {
    public static final String NAME = "ready";

    /** The cause of a replica that has no leader. */
    public static final String NO_LEADER = "knows no leader";

    /** The reason of a listed witness that no group has as a voter. */
    public static final String NO_VOTE = "this witness votes in no group";

    /** Some causes include a count, so thousands of groups may have different ones. */
    private static final int MAX_CAUSES = 10;

    private ReadinessCheck() {}

    /**
     * Checks the groups, given in the order of their names.
     *
     * @param notReady returns why a group is not ready, or null if it is
     * @param isStarting tests whether a group has just been opened, so that it only gets a warning
     * @param drained this node if it is drained, or else null
     */
    public static List<HostFinding> run(
            Map<String, GroupView> groups,
            Function<String, @Nullable String> notReady,
            Predicate<String> isStarting,
            @Nullable NodeId drained) {
        Map<String, List<String>> byCause = new TreeMap<>();
        Map<String, List<String>> startingByCause = new TreeMap<>();
        List<String> pending = new ArrayList<>();
        List<String> created = new ArrayList<>();
        groups.forEach(
                (name, view) -> {
                    if (view.isPending() || view.awaitsVoters()) {
                        pending.add(name);
                    } else if (view.isBeingCreated()) {
                        if (view.roleView().fault() == null) {
                            created.add(name);
                        }
                    } else if (view.roleView().fault() == null && !view.hasFailedComparison()) {
                        String cause = notReady.apply(name);
                        if (cause != null) {
                            (isStarting.test(name) ? startingByCause : byCause)
                                    .computeIfAbsent(cause, unused -> new ArrayList<>())
                                    .add(name);
                        }
                    }
                });
        List<HostFinding> findings = new ArrayList<>();
        commonest(byCause)
                .forEach(each -> findings.add(notServing(each.getKey(), each.getValue())));
        commonest(startingByCause)
                .forEach(each -> findings.add(starting(each.getKey(), each.getValue())));
        if (!pending.isEmpty()) {
            findings.add(
                    HostFinding.warning(
                                    NAME,
                                    subject(pending)
                                            + " is pending until the other nodes have opened it",
                                    "Finish the deployment that opens the group on every node.")
                            .inGroup(pending.get(0)));
        }
        if (!created.isEmpty()) {
            findings.add(
                    HostFinding.warning(
                                    NAME,
                                    subject(created)
                                            + " is being created, which needs all its initial voters",
                                    "Start any initial voter that is down, and open the group there.")
                            .inGroup(created.get(0)));
        }
        if (drained != null) {
            findings.add(
                    HostFinding.warning(
                            NAME,
                            "this host is drained",
                            "Run 'lockstep drain --undo "
                                    + drained
                                    + "' when the maintenance is finished."));
        }
        return findings;
    }

    public static HostFinding withoutVote(NodeId witness) {
        return HostFinding.warning(
                NAME,
                NO_VOTE,
                ("Wait if the cluster is starting for the first time. Otherwise"
                                + " run 'lockstep members add %s --witness --all-groups', or"
                                + " 'lockstep members replace %s --all-groups' if it lost its"
                                + " directory. If this node was removed, stop it.")
                        .formatted(witness, witness));
    }

    private static Stream<Map.Entry<String, List<String>>> commonest(
            Map<String, List<String>> byCause) {
        return byCause.entrySet().stream()
                .sorted(Map.Entry.comparingByValue((one, other) -> other.size() - one.size()))
                .limit(MAX_CAUSES);
    }

    private static HostFinding starting(String cause, List<String> groups) {
        return HostFinding.warning(
                        NAME,
                        subject(groups) + " is starting, and " + cause,
                        "Wait a few seconds. This finding becomes critical if it lasts.")
                .inGroup(groups.get(0));
    }

    private static HostFinding notServing(String cause, List<String> groups) {
        return HostFinding.critical(
                        NAME,
                        subject(groups) + " " + cause,
                        cause.equals(NO_LEADER)
                                ? "A majority of the voters must run and reach each other:"
                                        + " start any that are down, and check the network. A"
                                        + " witness cannot lead, so one of them must be a full"
                                        + " replica with the latest writes. If this node was"
                                        + " removed, stop it."
                                : "Wait if the node has just started. Otherwise check its"
                                        + " disk, and look in its log for a stalled state machine.")
                .inGroup(groups.get(0));
    }

    private static String subject(List<String> groups) {
        return (groups.size() == 1 ? "" : "each of the ") + Phrases.groups(groups);
    }
}
