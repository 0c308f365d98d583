package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.ClusterNode;
import dev.lockstep.raft.admin.api.ResourcesInfo;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.ResourceUse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code resources} command. */
@Command(
        name = "resources",
        description = "Shows which groups and clients hold the memory, disk space and quotas.")
final class ResourcesCommand implements Callable<Integer> {
    private static final int OWNERS_IN_TABLE = 3;

    @Option(names = "--node", paramLabel = "NODE", description = "Default: all nodes.")
    @Nullable NodeId node;

    private final Connection connection;
    private final Output output;

    /** The JSON output. {@code unknown} says why the other nodes did not report. */
    record Result(List<ResourcesInfo> nodes, Map<String, String> unknown) {}

    ResourcesCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Override
    public Integer call() {
        Cluster cluster = connection.open();
        ClusterInfo status = cluster.status();
        Result result = new Result(new ArrayList<>(), new TreeMap<>());
        for (ClusterNode each :
                node == null ? status.nodes() : List.of(Cluster.node(status, node.value()))) {
            if (each.info() == null) {
                result.unknown().put(each.node(), "it is down or not reporting");
                continue;
            }
            try {
                result.nodes()
                        .add(cluster.get(each.node(), ResourcesInfo.PATH, ResourcesInfo.class));
            } catch (CommandException e) {
                result.unknown().put(each.node(), CommandException.describe(e));
            }
        }
        if (result.nodes().isEmpty()) {
            throw new CommandException(
                    Exit.REFUSED, "no node reported its resources: " + result.unknown());
        }
        print(result);
        return Exit.OK.code;
    }

    private void print(Result result) {
        List<List<?>> rows = new ArrayList<>();
        for (ResourcesInfo info : result.nodes()) {
            for (ResourceUse use : info.resources()) {
                if (use.used() > 0) {
                    rows.add(
                            List.of(
                                    info.node(),
                                    use.name(),
                                    amount(use, use.used()),
                                    use.limit() == 0 ? "-" : amount(use, use.limit()),
                                    largestOwners(use)));
                }
            }
        }
        output.table(List.of("NODE", "RESOURCE", "USED", "LIMIT", "LARGEST OWNERS"), rows);
        result.unknown().forEach((name, reason) -> output.text(name + " is not shown: " + reason));
        output.json(result);
    }

    private static String largestOwners(ResourceUse use) {
        return use.owners().stream()
                .limit(OWNERS_IN_TABLE)
                .map(owner -> owner.name() + " (" + amount(use, owner.used()) + ")")
                .collect(Collectors.joining(", "));
    }

    private static String amount(ResourceUse use, long amount) {
        return use.unit().equals(ResourceUse.BYTES) ? Output.size(amount) : Long.toString(amount);
    }
}
