package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.PeerInfo;
import dev.lockstep.raft.cli.batch.GroupBatch;
import dev.lockstep.raft.cli.batch.GroupSelection;
import dev.lockstep.raft.cli.batch.ShardGroups;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Connection;
import dev.lockstep.raft.cli.remote.GroupView;
import dev.lockstep.raft.model.MembershipChange.Action;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code members} commands. */
@Command(
        name = "members",
        description = "Lists and changes members. Changes are safe to rerun.",
        synopsisSubcommandLabel = "COMMAND")
final class MembersCommand {
    private static final String NO_WAIT = "Do not wait for the node to catch up.";

    private final Connection connection;
    private final Output output;

    MembersCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Command(description = "Shows each member's role and lag.")
    void list(@Mixin GroupSelection groups) {
        Cluster cluster = connection.open();
        GroupBatch batch = groups.resolve(cluster, null);
        Map<String, List<List<?>>> rowsByGroup = new ConcurrentHashMap<>();
        try {
            batch.forEach(
                    output,
                    groups.concurrency(GroupSelection.MAX_CONCURRENCY),
                    (group, own) -> {
                        List<List<?>> rows = new ArrayList<>();
                        rowsByGroup.put(group, rows);
                        for (String node : cluster.pendingOn(group)) {
                            rows.add(List.of(group, node, "-", "pending", "-"));
                        }
                        if (!rows.isEmpty()) {
                            return new MemberChange.Result(
                                    group, false, null, List.of(), List.of(), List.of());
                        }
                        GroupView view = cluster.group(group);
                        Members members = view.members();
                        String leader = view.detail().status().leader();
                        Set<String> nodes = new TreeSet<>(members.voters());
                        nodes.addAll(members.outgoing());
                        nodes.addAll(members.learners());
                        for (String node : nodes) {
                            Optional<PeerInfo> peer = view.peer(node);
                            Optional<String> state =
                                    cluster.comparisonWait(view, node)
                                            .map(wait -> wait.reason().toLowerCase(Locale.ROOT))
                                            .or(() -> peer.map(MemberChange::state));
                            rows.add(
                                    List.of(
                                            group,
                                            node,
                                            GroupView.role(members, node),
                                            node.equals(leader)
                                                    ? "leader"
                                                    : state.orElse("unknown"),
                                            peer.filter(each -> !each.lagUnknown())
                                                    .map(each -> Long.toString(each.lagEntries()))
                                                    .orElse("-")));
                        }
                        return new MemberChange.Result(group, false, leader, members);
                    });
            output.printGroups();
        } finally {
            List<List<?>> rows = new ArrayList<>();
            batch.names().forEach(group -> rows.addAll(rowsByGroup.getOrDefault(group, List.of())));
            if (!rows.isEmpty()) {
                output.table(List.of("GROUP", "NODE", "ROLE", "STATE", "LAG"), rows);
            }
        }
    }

    @Command(
            description = "Adds the missing voters, waits for their votes, and removes the others.")
    void set(
            @Parameters(
                            paramLabel = "NODE",
                            arity = "1..*",
                            split = ",",
                            description =
                                    "All wanted voters. Witnesses and learners stay if omitted.")
                    List<NodeId> nodes,
            @Mixin GroupSelection groups) {
        List<String> wanted = nodes.stream().map(NodeId::value).toList();
        if (wanted.isEmpty() || Set.copyOf(wanted).size() < wanted.size()) {
            throw new CommandException(
                    Exit.USAGE, "name at least one voter, and each once: " + wanted);
        }
        Cluster cluster = connection.open();
        groups.change(
                cluster,
                ShardGroups.MEMBERS,
                output,
                (group, own) -> {
                    MemberChange change = new MemberChange(cluster, own, group);
                    change.set(wanted);
                    return change.report();
                });
    }

    @Command(description = "Adds a running node as a voter, and waits for it to catch up.")
    void add(
            @Parameters(paramLabel = "NODE", description = "The node to add.") NodeId node,
            @Option(names = "--learner", description = "Add a member that does not vote.")
                    boolean learner,
            @Option(names = "--witness", description = "Add a voter that stores no commands.")
                    boolean witness,
            @Option(names = "--no-wait", description = NO_WAIT) boolean noWait,
            @Mixin GroupSelection groups) {
        if (learner && witness) {
            throw new CommandException(Exit.USAGE, "use either --learner or --witness");
        }
        Action action =
                learner ? Action.ADD_LEARNER : witness ? Action.ADD_WITNESS : Action.ADD_VOTER;
        run(groups, node, !noWait, change -> change.add(node.value(), action));
    }

    @Command(description = "Makes a learner a voter once it has caught up and been compared.")
    void promote(
            @Parameters(paramLabel = "NODE", description = "The learner.") NodeId node,
            @Option(names = "--no-wait", description = NO_WAIT) boolean noWait,
            @Mixin GroupSelection groups) {
        if (groups.all) {
            requireAnyMember(node, node);
        }
        run(
                groups,
                node,
                !noWait,
                change -> {
                    if (!groups.all || change.isMember(node.value())) {
                        change.promote(node.value());
                    }
                });
    }

    @Command(description = "Removes a member, unless that would lose the quorum.")
    void remove(
            @Parameters(paramLabel = "NODE", description = "The member.") NodeId node,
            @Mixin GroupSelection groups) {
        run(groups, node, false, change -> change.remove(node.value()));
    }

    @Command(description = "Readmits a node that lost its data, or replaces it with another.")
    void replace(
            @Parameters(index = "0", paramLabel = "NODE", description = "The member.") NodeId old,
            @Parameters(
                            index = "1",
                            arity = "0..1",
                            paramLabel = "NEW",
                            description = "Its successor. Default: the same node.")
                    @Nullable NodeId successor,
            @Option(names = "--no-wait", description = NO_WAIT) boolean noWait,
            @Mixin GroupSelection groups) {
        NodeId node = successor == null ? old : successor;
        boolean same = node.equals(old);
        if (noWait && !same) {
            throw new CommandException(
                    Exit.USAGE,
                    node + " must catch up before " + old + " is removed; omit --no-wait");
        }
        if (groups.all) {
            requireAnyMember(old, node);
        }
        run(
                groups,
                node,
                same && !noWait,
                change -> {
                    if (groups.all && !change.isMember(old.value())) {
                        return;
                    }
                    if (same) {
                        change.readmit(old.value());
                    } else {
                        change.replace(old.value(), node.value());
                    }
                });
    }

    /** Refuses a name for which every group would be skipped. A rerun finds only the successor. */
    private void requireAnyMember(NodeId node, NodeId successor) {
        List<String> names = List.of(node.value(), successor.value());
        if (connection.open().status().nodes().stream()
                .noneMatch(
                        each ->
                                names.contains(each.node())
                                        && each.voterIn() + each.learnerIn() > 0)) {
            throw new CommandException(
                    Exit.REFUSED, node + " is not a member of any group; see 'lockstep status'");
        }
    }

    private void run(
            GroupSelection groups, NodeId node, boolean await, Consumer<MemberChange> action) {
        Cluster cluster = connection.open();
        groups.change(
                cluster,
                ShardGroups.MEMBERS,
                output,
                (group, own) -> {
                    MemberChange change = new MemberChange(cluster, own, group);
                    action.accept(change);
                    if (await && change.isMember(node.value())) {
                        change.awaitCatchUp(node.value());
                    }
                    return change.report(node.value());
                });
    }
}
