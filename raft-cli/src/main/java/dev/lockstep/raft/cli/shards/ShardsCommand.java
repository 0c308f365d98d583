package dev.lockstep.raft.cli.shards;

import dev.lockstep.raft.admin.api.ShardHostsRequest;
import dev.lockstep.raft.admin.api.ShardHostsResult;
import dev.lockstep.raft.admin.api.ShardSetInfo;
import dev.lockstep.raft.admin.api.ShardSets;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code shards} commands. The hosts do the moves, so they continue without the command. */
@Command(
        name = "shards",
        description = "Shows shard sets, and changes their hosts.",
        synopsisSubcommandLabel = "COMMAND")
public final class ShardsCommand {
    private final Connection connection;
    private final Output output;

    public ShardsCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Command(
            description = {
                "Shows where the shards are, and why a move waits.",
                "Exits with 1 if a move is blocked or a shard has no quorum."
            })
    int status(
            @Option(names = "--set", paramLabel = "NAME", description = "Default: every set.")
                    @Nullable String name,
            @Option(names = "--all-shards", description = "Also list each shard's members.")
                    boolean allShards) {
        ShardSets found = read(connection.open(), name);
        output.json(found);
        ShardReport report = new ShardReport(output);
        for (ShardSetInfo set : found.sets()) {
            report.status(set, found.node(), allShards);
        }
        List<String> blocked =
                found.sets().stream().flatMap(set -> ShardReport.blocked(set).stream()).toList();
        blocked.forEach(output::warn);
        return blocked.isEmpty() ? Exit.OK.code : Exit.CHECK_FAILED.code;
    }

    @Command(
            description = {
                "Sets the hosts that hold the shards, and waits for the moves.",
                "Safe to interrupt, to rerun, and to reverse with the former list."
            })
    void hosts(
            @Parameters(
                            arity = "1..*",
                            split = ",",
                            paramLabel = "NODE",
                            description = "The whole new list. New hosts must be running.")
                    List<NodeId> nodes,
            @Option(names = "--set", paramLabel = "NAME", description = "Default: the only set.")
                    @Nullable String name,
            @Option(names = "--dry-run", description = "Only show the plan.") boolean dryRun,
            @Option(names = "--no-wait", description = "Do not wait for the moves.")
                    boolean noWait) {
        List<String> hosts = nodes.stream().map(NodeId::value).sorted().toList();
        if (hosts.isEmpty() || hosts.stream().distinct().count() < hosts.size()) {
            throw new CommandException(Exit.USAGE, "name each host once, as in n1,n2,n3");
        }
        Cluster cluster = connection.open();
        ShardSetInfo before = only(read(cluster, name));
        if (!dryRun && !noWait) {
            cluster.addEndpointsOf(hosts);
        }
        ShardHostsResult plan =
                cluster.retrying(
                        () -> send(cluster, new ShardHostsRequest(before.name(), hosts, dryRun)));
        ShardReport report = new ShardReport(output);
        report.plan(plan, before);
        if (dryRun) {
            output.text("Nothing was changed. Omit --dry-run to set this list.");
        } else if (!plan.formerHosts().equals(hosts)
                && plan.formerHosts().size() >= before.replicas()
                && !wasRestored(before)) {
            output.text(
                    "The list is set. To reverse it: lockstep shards hosts %s --set %s"
                            .formatted(String.join(",", plan.formerHosts()), before.name()));
        }
        ShardSetInfo settled = null;
        if (!dryRun && noWait) {
            output.text("Stop no host until 'lockstep shards status' shows the set as settled.");
        } else if (!dryRun) {
            settled = new MoveWatcher(cluster, output, plan).await();
            report.settled(settled, before);
        }
        output.json(plan, "status", settled);
    }

    /**
     * Returns whether the set was restored, so that its former list names another cluster's hosts.
     */
    private static boolean wasRestored(ShardSetInfo set) {
        return set.moves().stream().anyMatch(move -> move.reason().equals("RESTORED"));
    }

    private static ShardHostsResult send(Cluster cluster, ShardHostsRequest request) {
        String node = read(cluster, request.set()).node();
        if (request.dryRun()) {
            return cluster.query(node, ShardHostsRequest.PATH, request, ShardHostsResult.class);
        }
        try {
            return cluster.post(node, ShardHostsRequest.PATH, request, ShardHostsResult.class);
        } catch (CommandException e) {
            throw e.exit != Exit.UNKNOWN
                    ? e
                    : new CommandException(
                            e.exit,
                            node
                                    + " did not confirm the list, which may be set. Run the"
                                    + " command again, or see 'lockstep shards status'");
        }
    }

    /** Returns the named set or all sets, preferably from a node that follows their directories. */
    private static ShardSets read(Cluster cluster, @Nullable String name) {
        ShardSets all =
                cluster.shardSets(
                        found -> {
                            List<ShardSetInfo> sets = select(found, name);
                            return !sets.isEmpty() && sets.stream().allMatch(ShardSetInfo::current);
                        });
        if (select(all, name).isEmpty()) {
            all = cluster.shardSets(found -> !select(found, name).isEmpty());
        }
        if (all.sets().isEmpty()) {
            throw new CommandException(
                    Exit.REFUSED,
                    all.node() + " runs no shard set; use the endpoint of a host that does");
        }
        if (select(all, name).isEmpty()) {
            throw new CommandException(
                    Exit.USAGE, "there is no shard set " + name + "; the sets are " + names(all));
        }
        return new ShardSets(all.node(), select(all, name));
    }

    static List<ShardSetInfo> select(ShardSets found, @Nullable String name) {
        return found.sets().stream()
                .filter(set -> name == null || set.name().equals(name))
                .toList();
    }

    private static ShardSetInfo only(ShardSets found) {
        if (found.sets().size() > 1) {
            throw new CommandException(
                    Exit.USAGE, "there are several shard sets (" + names(found) + "); use --set");
        }
        return found.sets().get(0);
    }

    private static String names(ShardSets found) {
        return String.join(", ", found.sets().stream().map(ShardSetInfo::name).toList());
    }
}
