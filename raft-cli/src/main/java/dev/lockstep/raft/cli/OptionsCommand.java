package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.OptionsInfo;
import dev.lockstep.raft.admin.api.OptionsRequest;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code options} command. */
@Command(
        name = "options",
        description = "Shows the options in effect on all nodes, or changes them.")
final class OptionsCommand implements Runnable {
    private final Connection connection;
    private final Output output;

    /** The flags of a change. */
    static final class Scope {
        @Option(
                names = "--node",
                paramLabel = "NODE",
                description = "Change only this node. Repeatable. Default: all nodes.")
        @Nullable List<NodeId> nodes;

        @Option(names = "--dry-run", description = "Only check the change.")
        boolean dryRun;
    }

    OptionsCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Override
    public void run() {
        Cluster cluster = connection.open();
        OptionSurvey survey = OptionSurvey.of(cluster, cluster.status());
        survey.unknown().forEach((node, why) -> output.warn(node + " is not shown: " + why));
        if (survey.nodes().isEmpty()) {
            throw new CommandException(Exit.REFUSED, "no node reported its options");
        }
        output.json(survey);
        Set<String> keys = new TreeSet<>();
        Set<String> groupKeys = new TreeSet<>();
        List<String> header = new ArrayList<>(List.of("KEY"));
        for (OptionsInfo node : survey.nodes()) {
            header.add(node.node());
            keys.addAll(node.values().keySet());
            node.changed().keySet().stream()
                    .filter(key -> key.startsWith("groups."))
                    .forEach(groupKeys::add);
            node.groups()
                    .forEach(
                            (group, own) ->
                                    own.keySet()
                                            .forEach(
                                                    key ->
                                                            groupKeys.add(
                                                                    "groups." + group + "."
                                                                            + key)));
        }
        header.add("");
        Set<String> differing = new TreeSet<>();
        survey.differences().forEach(each -> differing.add(each.key()));
        List<List<?>> rows = new ArrayList<>();
        for (Set<String> section : List.of(keys, groupKeys)) {
            for (String key : section) {
                List<String> row = new ArrayList<>(List.of(key));
                for (OptionsInfo node : survey.nodes()) {
                    row.add(value(node, key) + (node.changed().containsKey(key) ? "*" : ""));
                }
                row.add(differing.contains(key) ? "differs" : "");
                rows.add(row);
            }
        }
        output.table(header, rows);
        if (survey.nodes().stream().anyMatch(node -> !node.changed().isEmpty())) {
            output.text("* changed at run time; a restart returns to the configuration");
        }
    }

    private static String value(OptionsInfo node, String key) {
        if (!key.startsWith("groups.")) {
            return node.values().getOrDefault(key, "-");
        }
        String option = key.substring(key.lastIndexOf('.') + 1);
        Map<String, String> own = node.groups().get(groupOf(key));
        return own == null
                ? node.changed().getOrDefault(key, "-")
                : own.getOrDefault(option, value(node, option));
    }

    @Command(description = "Changes options until each node restarts.")
    void set(
            @Parameters(
                            arity = "1..*",
                            paramLabel = "KEY=VALUE",
                            description = "A configuration key, or groups.NAME.KEY for one group.")
                    Map<String, String> values,
            @Mixin Scope scope) {
        change(values, List.of(), scope);
    }

    @Command(description = "Returns options to their configured values.")
    void reset(
            @Parameters(arity = "1..*", paramLabel = "KEY", description = "A key as given to set.")
                    List<String> keys,
            @Mixin Scope scope) {
        change(Map.of(), keys, scope);
    }

    /** Checks the change on every node before it makes it on any. */
    private void change(Map<String, String> set, List<String> reset, Scope scope) {
        Cluster cluster = connection.open();
        ClusterInfo status = cluster.status();
        OptionSurvey survey = OptionSurvey.of(cluster, status);
        Set<String> targets = new TreeSet<>();
        if (scope.nodes == null) {
            status.nodes().forEach(node -> targets.add(node.node()));
        } else {
            scope.nodes.forEach(node -> targets.add(Cluster.node(status, node.value()).node()));
        }
        Map<String, OptionsInfo> results = new TreeMap<>();
        for (String node : targets) {
            String why = survey.unknown().get(node);
            if (why != null) {
                throw new CommandException(
                        Exit.REFUSED,
                        node
                                + " cannot be changed: "
                                + why
                                + ". No option was changed; select the other nodes with --node");
            }
            results.put(node, post(cluster, node, new OptionsRequest(set, reset, true), List.of()));
        }
        HeartbeatCheck.verify(survey.nodes(), results);
        if (!scope.dryRun) {
            List<String> done = new ArrayList<>();
            for (String node : targets) {
                results.put(node, post(cluster, node, new OptionsRequest(set, reset, false), done));
                done.add(node);
            }
        }
        output.json(Map.of("nodes", List.copyOf(results.values()), "dryRun", scope.dryRun));
        String nodes = String.join(", ", targets);
        if (scope.dryRun) {
            output.text(nodes + " would accept the change; no option was changed.");
        } else if (set.isEmpty()) {
            output.text("Reset on " + nodes + ".");
        } else {
            output.text(
                    "Changed on "
                            + nodes
                            + " until each restarts. To keep it, change the configuration too.");
        }
        for (String key : set.keySet()) {
            if (key.startsWith("groups.")
                    && survey.nodes().stream()
                            .noneMatch(node -> node.groups().containsKey(groupOf(key)))) {
                output.warn(
                        "no node has group "
                                + groupOf(key)
                                + " open; "
                                + key
                                + " applies if it opens");
            }
        }
    }

    private static String groupOf(String key) {
        return key.substring("groups.".length(), key.lastIndexOf('.'));
    }

    private static OptionsInfo post(
            Cluster cluster, String node, OptionsRequest request, List<String> done) {
        try {
            return request.dryRun()
                    ? cluster.query(node, OptionsRequest.PATH, request, OptionsInfo.class)
                    : cluster.post(node, OptionsRequest.PATH, request, OptionsInfo.class);
        } catch (CommandException e) {
            throw new CommandException(
                    e.exit,
                    node
                            + ": "
                            + e.getMessage()
                            + (done.isEmpty()
                                    ? ""
                                    : ". The change is in effect on "
                                            + String.join(", ", done)
                                            + "; repeat the command, or undo it with 'lockstep"
                                            + " options reset KEY'"));
        }
    }
}
