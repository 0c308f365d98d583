package dev.lockstep.raft.admin.doctor;

import static dev.lockstep.raft.model.HostFinding.notChecked;
import static dev.lockstep.raft.model.HostFinding.ok;
import static dev.lockstep.raft.model.HostFinding.warning;

import dev.lockstep.raft.admin.api.OptionsInfo;
import dev.lockstep.raft.admin.cluster.OptionDifference;
import dev.lockstep.raft.model.HostFinding;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The checks that no host can make alone: whether the nodes respond and agree. */
public final class ClusterChecks {
    /** The checks whose findings depend on a comparison. */
    public static final List<String> NAMES = List.of("clock", "versions", "options", "backup");

    static final String NO_QUORUM = " no leader with a quorum";

    private static final int MAX_DIFFERENCES = 20;
    private static final Pattern VERSION = Pattern.compile("\\d{1,9}(\\.\\d{1,9})*");

    /** Oldest first. A qualifier such as SNAPSHOT precedes its release. */
    private static final Comparator<String> VERSION_ORDER =
            Comparator.comparing(ClusterChecks::numbers, Arrays::compare)
                    .thenComparing(version -> !version.contains("-"))
                    .thenComparing(Comparator.naturalOrder());

    private ClusterChecks() {}

    public static Findings run(ClusterFacts cluster) {
        Findings out = new Findings();
        nodes(cluster, out);
        ClockCheck.run(cluster, out);
        versions(cluster, out);
        options(cluster, out);
        backups(cluster, out);
        cluster.missing()
                .forEach(
                        (node, reason) -> {
                            out.add(node, notChecked("clock", reason));
                            out.add(node, notChecked("options", reason));
                        });
        return out;
    }

    private static void nodes(ClusterFacts cluster, Findings out) {
        cluster.versions()
                .keySet()
                .forEach(node -> out.add(node, ok("nodes", "the admin endpoint responds")));
        String start =
                "Start the node if it is down; otherwise make its admin endpoint"
                        + " reachable from the other nodes.";
        cluster.missing()
                .forEach(
                        (node, reason) -> {
                            if (cluster.silent().contains(node)) {
                                out.add(node, warning("nodes", reason, start));
                            } else if (!cluster.versions().containsKey(node)) {
                                out.add(node, notChecked("nodes", reason));
                            }
                        });
        String follow =
                "Wait if the node is catching up. Otherwise follow the message and the"
                        + " node's other findings, and check its disk and network.";
        cluster.unreliable().forEach((node, why) -> out.add(node, warning("nodes", why, follow)));
        int unavailable = cluster.unavailableGroups();
        if (unavailable > 0) {
            out.add(
                    null,
                    HostFinding.critical(
                            "ready",
                            (unavailable == 1 ? "1 group has" : unavailable + " groups have")
                                    + NO_QUORUM,
                            "A majority of the voters must run and reach each other,"
                                    + " including a full replica with the latest writes. Follow"
                                    + " the other findings, and start any voter that is down."));
        }
    }

    private static void versions(ClusterFacts cluster, Findings out) {
        Map<String, List<String>> byVersion = new TreeMap<>(VERSION_ORDER);
        cluster.versions()
                .forEach(
                        (node, version) ->
                                byVersion
                                        .computeIfAbsent(version, unused -> new ArrayList<>())
                                        .add(node));
        if (byVersion.size() > 1) {
            out.add(
                    null,
                    warning(
                            "versions",
                            byVersion.entrySet().stream()
                                    .map(e -> e.getKey() + " on " + String.join(", ", e.getValue()))
                                    .collect(Collectors.joining("; ", "versions differ: ", "")),
                            "Finish the rolling upgrade. Newer features may be"
                                    + " unavailable until every node has them."));
        } else {
            cluster.versions()
                    .forEach(
                            (node, version) -> out.add(node, ok("versions", "version " + version)));
        }
        cluster.missing()
                .forEach(
                        (node, reason) -> {
                            if (!cluster.versions().containsKey(node)) {
                                out.add(node, notChecked("versions", reason));
                            }
                        });
    }

    private static int[] numbers(String version) {
        Matcher matcher = VERSION.matcher(version);
        return matcher.lookingAt()
                ? Arrays.stream(matcher.group().split("\\.")).mapToInt(Integer::parseInt).toArray()
                : new int[0];
    }

    private static void options(ClusterFacts cluster, Findings out) {
        List<OptionsInfo> all =
                cluster.nodes().values().stream().map(sample -> sample.facts().options()).toList();
        List<OptionDifference> differences = OptionDifference.among(all);
        String remedy =
                "Unless this is intended, give every node the same configuration."
                        + " 'lockstep options set KEY=VALUE' changes many options without a"
                        + " restart.";
        differences.stream()
                .limit(MAX_DIFFERENCES)
                .forEach(each -> out.add(null, warning("options", each.describe(), remedy)));
        if (differences.size() > MAX_DIFFERENCES) {
            String more = (differences.size() - MAX_DIFFERENCES) + " more options differ";
            out.add(null, warning("options", more, remedy));
        }
        for (OptionsInfo node : all) {
            if (all.size() == 1 && !cluster.missing().isEmpty()) {
                out.add(
                        node.node(),
                        notChecked("options", "there are no other options to compare with"));
            } else if (differences.isEmpty()) {
                out.add(node.node(), ok("options", "no option differs"));
            }
        }
    }

    /** Each host checks its own schedule. Hosts keep no record of manual backups. */
    private static void backups(ClusterFacts cluster, Findings out) {
        if (cluster.nodes().values().stream().anyMatch(each -> each.facts().backup().scheduled())) {
            out.add(null, BackupCoverage.check(cluster));
        } else if (cluster.missing().isEmpty()) {
            out.add(
                    null,
                    warning(
                            "backup",
                            "no node schedules backups. Manual backups are not recorded,"
                                    + " so a recent one may or may not exist",
                            "Set backup.directory on a node. If you take backups in"
                                    + " another way, check their age there and use 'lockstep"
                                    + " doctor --skip backup'."));
        } else {
            out.add(
                    null,
                    notChecked(
                            "backup",
                            "no node that was checked schedules backups, but another may"));
        }
    }
}
