package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.ClusterNode;
import dev.lockstep.raft.admin.api.LeadershipResult;
import dev.lockstep.raft.admin.api.SnapshotRequest;
import dev.lockstep.raft.admin.api.SnapshotResult;
import dev.lockstep.raft.admin.api.TransferRequest;
import dev.lockstep.raft.admin.api.TransferResult;
import dev.lockstep.raft.cli.batch.GroupSelection;
import dev.lockstep.raft.cli.batch.ShardGroups;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** The top-level command, with the subcommands that need one request per group or node. */
@Command(
        name = "lockstep",
        description = "Operates a Lockstep cluster through the admin endpoint of any node.",
        synopsisSubcommandLabel = "COMMAND",
        exitCodeListHeading = "Exit codes:%n",
        footerHeading = "Environment:%n",
        footer = {
            "  LOCKSTEPCTL_ENDPOINTS, LOCKSTEPCTL_TOKEN, LOCKSTEPCTL_TOKEN_FILE,",
            "  LOCKSTEPCTL_CACERT, LOCKSTEPCTL_CERT, LOCKSTEPCTL_KEY"
        })
final class LockstepCommand {
    /** Low, because snapshots compete with the log for the disk. */
    private static final int SNAPSHOT_CONCURRENCY = 4;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help.")
    boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the version.")
    boolean version;

    @CommandLine.Spec CommandLine.Model.@Nullable CommandSpec spec;

    @Mixin final Connection connection;
    @Mixin final Output output;

    LockstepCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Command(description = "Moves a group's leadership to another voter.")
    void transfer(
            @Parameters(
                            arity = "0..1",
                            paramLabel = "NODE",
                            description = "The new leader. Default: the most up-to-date voter.")
                    @Nullable NodeId node,
            @Mixin GroupSelection groups) {
        Cluster cluster = connection.open();
        String target = node == null ? null : node.value();
        groups.change(
                cluster,
                ShardGroups.LEADERS,
                output,
                (group, own) -> cluster.retrying(() -> transferGroup(cluster, group, target, own)));
    }

    private static TransferResult transferGroup(
            Cluster cluster, String group, @Nullable String target, Output output) {
        String leader = cluster.group(group).leader();
        TransferResult result =
                leader.equals(target)
                        ? new TransferResult(group, leader)
                        : cluster.post(
                                leader,
                                "/v1/transfer",
                                new TransferRequest(group, target),
                                TransferResult.class);
        output.text(group + ": " + result.leader() + " is the leader");
        return result;
    }

    @Command(description = "Moves all leaderships off a node until it restarts.")
    void drain(
            @Parameters(paramLabel = "NODE", description = "The node to drain.") NodeId node,
            @Option(names = "--undo", description = "Let the node lead again.") boolean undo) {
        Cluster cluster = connection.open();
        LeadershipResult result = cluster.retrying(() -> drainNode(cluster, node.value(), undo));
        output.text(undo ? node + " may lead again" : node + " is drained and leads no group");
        output.json(result);
    }

    private static LeadershipResult drainNode(Cluster cluster, String node, boolean undo) {
        LeadershipResult result =
                cluster.post(
                        node, undo ? "/v1/resume" : "/v1/drain", Map.of(), LeadershipResult.class);
        if (!undo && result.leading() > 0) {
            throw new CommandException(
                    Exit.REFUSED,
                    node
                            + " is draining but still leads "
                            + Output.count(result.leading(), "group")
                            + firstFailure(result)
                            + "; try again, or run 'lockstep drain --undo "
                            + node
                            + "'");
        }
        if (!undo && result.failed() > 0) {
            throw new CommandException(
                    Exit.UNKNOWN,
                    node
                            + " is drained, but no new leader is confirmed for "
                            + Output.count(result.failed(), "group")
                            + firstFailure(result)
                            + "; check 'lockstep status' before you stop it");
        }
        return result;
    }

    @Command(description = "Spreads leaderships evenly over the nodes.")
    void balance() {
        Cluster cluster = connection.open();
        int moved = 0;
        List<String> failures = new ArrayList<>();
        for (ClusterNode node : cluster.status().nodes()) {
            if (node.voterIn() == 0 || node.state().equals("DOWN")) {
                continue;
            }
            LeadershipResult result =
                    cluster.post(node.node(), "/v1/balance", Map.of(), LeadershipResult.class);
            moved += result.moved();
            if (result.failed() > 0) {
                failures.add(result.failed() + " failed on " + node.node() + firstFailure(result));
            }
        }
        String summary = Output.count(moved, "leadership") + " moved";
        if (!failures.isEmpty()) {
            throw new CommandException(
                    Exit.REFUSED, summary + ", " + String.join(", ", failures) + "; try again");
        }
        output.text(summary);
        output.json(Map.of("moved", moved));
    }

    private static String firstFailure(LeadershipResult result) {
        return result.failures().entrySet().stream()
                .findFirst()
                .map(each -> " (" + each.getKey() + ": " + each.getValue() + ")")
                .orElse("");
    }

    @Command(description = "Takes a snapshot on one node and compacts its log.")
    void snapshot(
            @Option(
                            names = "--node",
                            paramLabel = "NODE",
                            description = "Default: the node of the endpoint, or the leader.")
                    @Nullable NodeId node,
            @Mixin GroupSelection groups) {
        Cluster cluster = connection.open();
        groups.forEach(
                cluster,
                node,
                output,
                SNAPSHOT_CONCURRENCY,
                (group, own) -> {
                    String replica =
                            node != null
                                    ? node.value()
                                    : cluster.group(group).fullReplica(cluster.contact());
                    SnapshotResult result =
                            cluster.post(
                                    replica,
                                    "/v1/snapshot",
                                    new SnapshotRequest(group),
                                    SnapshotResult.class);
                    own.text(group + ": " + replica + " has a snapshot at index " + result.index());
                    return result;
                });
    }

    @Command(name = "version", description = "Prints the version of this command.")
    void printVersion() {
        output.text(versionLine());
        output.json(Map.of("version", RaftHost.libraryVersion()));
    }

    static String versionLine() {
        return "lockstep " + RaftHost.libraryVersion();
    }

    @Command(
            description = {
                "Prints a completion script for bash and zsh.",
                "Load it with: source <(lockstep completion)"
            })
    void completion(
            @Parameters(
                            arity = "0..1",
                            paramLabel = "SHELL",
                            defaultValue = "bash",
                            description = "bash or zsh.")
                    String shell) {
        if (!Set.of("bash", "zsh").contains(shell)) {
            throw new CommandException(
                    Exit.USAGE, "there is no completion for " + shell + "; use bash or zsh");
        }
        CommandLine line = Objects.requireNonNull(spec).commandLine();
        line.getOut().print(AutoComplete.bash("lockstep", line));
    }
}
