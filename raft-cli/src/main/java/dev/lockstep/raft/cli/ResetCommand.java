package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.ResetRequest;
import dev.lockstep.raft.admin.api.TransferRequest;
import dev.lockstep.raft.admin.api.TransferResult;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.cli.remote.Deadline;
import dev.lockstep.raft.cli.remote.GroupView;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code reset} command. The node does the work, so it continues if the command is killed. */
@Command(
        name = "reset",
        description = {
            "Deletes one replica of one group, and rebuilds it from its peers.",
            "Needs a healthy quorum without that replica. Safe to rerun."
        })
final class ResetCommand implements Runnable {
    @Parameters(paramLabel = "NODE", description = "The replica's node, which keeps running.")
    @Nullable NodeId target;

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            description = "Default: the node's only group.")
    @Nullable GroupId named;

    @Option(names = "--no-wait", description = "Do not wait for the replica to catch up.")
    boolean noWait;

    @Option(
            names = "--discard-history",
            description = "After FOUNDING_MISMATCH: delete writes that the peers lack.")
    boolean discardHistory;

    private final Connection connection;
    private final Output output;

    ResetCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Override
    public void run() {
        Cluster cluster = connection.open();
        String node = Cluster.node(cluster.status(), Objects.requireNonNull(target).value()).node();
        String group = named == null ? onlyGroup(cluster, node) : named.name();
        GroupInfo replica = cluster.retrying(() -> reset(cluster, node, group));
        output.text(group + ": " + node + " was reset, and is fetching the state from its peers");
        if (!noWait) {
            replica = awaitRebuilt(cluster, node, group);
            output.text(
                    group
                            + ": "
                            + node
                            + " has caught up and is a "
                            + GroupView.role(Objects.requireNonNull(replica.members()), node)
                            + " again");
        }
        output.json(replica);
    }

    private static String onlyGroup(Cluster cluster, String node) {
        List<GroupInfo> replicas = cluster.replicas(node, "");
        if (replicas.size() != 1) {
            throw new CommandException(
                    Exit.USAGE, node + " has " + replicas.size() + " groups; use --group");
        }
        return replicas.get(0).group();
    }

    /**
     * Makes one attempt, which is retryable if an election interfered. A shard, for example,
     * returns its leadership to the preferred host as soon as it can.
     */
    private GroupInfo reset(Cluster cluster, String node, String group) {
        GroupView before = cluster.group(group);
        try {
            requireOtherLeader(cluster, node, group, before);
            return cluster.post(
                    node,
                    ResetRequest.PATH,
                    new ResetRequest(group, discardHistory),
                    GroupInfo.class);
        } catch (CommandException e) {
            long term = before.detail().status().term();
            if (e.exit == Exit.REFUSED
                    && !e.retryable
                    && hasTermEnded(cluster, node, group, term)) {
                throw keepsChanging(node, ". The last refusal was: " + e.getMessage());
            }
            throw e;
        }
    }

    /**
     * Returns whether the term is over. The node may be campaigning, or elected, before the old
     * leader has heard of it.
     */
    private static boolean hasTermEnded(Cluster cluster, String node, String group, long term) {
        GroupInfo now = cluster.group(group).detail().status();
        return now.leader() == null
                || now.term() != term
                || cluster.replica(node, group)
                        .filter(
                                own ->
                                        own.role().equals("LEADER")
                                                || own.role().equals("CANDIDATE"))
                        .filter(own -> own.term() > term)
                        .isPresent();
    }

    /** Moves the leadership off the node, and fails until the group has settled. */
    private static void requireOtherLeader(
            Cluster cluster, String node, String group, GroupView view) {
        if (view.leader().equals(node)) {
            List<String> voters = view.members().voters();
            long others =
                    voters.stream()
                            .filter(voter -> !voter.equals(node) && view.isUp(voter))
                            .count();
            // Only a leader's report lists the peers.
            if (view.isFromLeader() && 2 * others <= voters.size()) {
                throw new CommandException(
                        Exit.REFUSED,
                        "the replica on "
                                + node
                                + " was not reset: there is no quorum without it; first start or add other voters");
            }
            cluster.post(
                    node, "/v1/transfer", new TransferRequest(group, null), TransferResult.class);
        } else if (view.isSettled()) {
            return;
        }
        throw keepsChanging(node, "");
    }

    private static CommandException keepsChanging(String node, String detail) {
        return new CommandException(
                Exit.REFUSED,
                "the leader or the members keep changing; try again after 'lockstep drain "
                        + node
                        + "'"
                        + detail,
                true);
    }

    private static GroupInfo awaitRebuilt(Cluster cluster, String node, String group) {
        Deadline deadline = cluster.deadline();
        String state;
        do {
            GroupInfo replica;
            try {
                replica = cluster.replica(node, group).orElse(null);
            } catch (CommandException e) {
                state = CommandException.describe(e);
                break;
            }
            if (replica == null || replica.role().equals("HALTED")) {
                state =
                        replica == null || replica.fault() == null
                                ? "the group is closed"
                                : replica.fault().message();
                break;
            }
            if (isRebuilt(replica)) {
                return replica;
            }
            state = "it continues by itself, and has applied " + replica.applied() + " entries";
        } while (deadline.pause());
        throw new CommandException(
                Exit.UNKNOWN,
                node
                        + " was reset but has not caught up ("
                        + state
                        + "); see 'lockstep status', and rerun the command if the node restarts with AMNESIA");
    }

    /** The replica reports a fault while its configuration names the old incarnation. */
    private static boolean isRebuilt(GroupInfo replica) {
        Members members = replica.members();
        String node = replica.node();
        return replica.fault() == null
                && members != null
                && members.committed()
                && members.outgoing().isEmpty()
                && replica.applied() >= members.index()
                && !members.joining().contains(node)
                && (members.voters().contains(node) || members.learners().contains(node));
    }
}
