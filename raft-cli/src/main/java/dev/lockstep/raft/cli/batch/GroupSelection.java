package dev.lockstep.raft.cli.batch;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that choose the groups for a command. */
public final class GroupSelection {
    /**
     * Half of the 64 changes that an endpoint runs at once, which leaves capacity for other
     * clients.
     */
    public static final int MAX_CONCURRENCY = 32;

    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            description = "A group; repeatable. Default: the only group.")
    public List<GroupId> named = new ArrayList<>();

    @Option(names = "--all-groups", description = "Every group, several at once.")
    public boolean all;

    @Option(
            names = "--except",
            paramLabel = "GROUP",
            description = "A group to leave out of --all-groups; repeatable.")
    public List<GroupId> excepted = new ArrayList<>();

    @Option(
            names = "--parallel",
            paramLabel = "N",
            description = "The most groups to work on at once, from 1 to 32.")
    @Nullable Integer parallel;

    /** Returns the most groups to work on at once, given the command's default for all groups. */
    public int concurrency(int forAllGroups) {
        return parallel != null ? parallel : all ? forAllGroups : 1;
    }

    /** Runs an action on the groups of one node or, if it is null, of all nodes. */
    public void forEach(
            Cluster cluster,
            @Nullable NodeId only,
            Output output,
            int defaultConcurrency,
            GroupRunner.Action action) {
        resolve(cluster, only).forEach(output, concurrency(defaultConcurrency), action);
        output.printGroups();
    }

    /** Runs a change on the selected groups, except on those whose shard set would undo it. */
    public void change(
            Cluster cluster, ShardGroups kind, Output output, GroupRunner.Action action) {
        kind.exclude(cluster, resolve(cluster, null), all)
                .forEach(output, concurrency(MAX_CONCURRENCY), action);
        output.printGroups();
    }

    /** Returns the named groups, or else those of one node or, if it is null, of all nodes. */
    public GroupBatch resolve(Cluster cluster, @Nullable NodeId only) {
        if (parallel != null && (parallel < 1 || parallel > MAX_CONCURRENCY)) {
            throw new CommandException(
                    Exit.USAGE, "--parallel must be from 1 to " + MAX_CONCURRENCY);
        }
        if (!all && !excepted.isEmpty()) {
            throw new CommandException(Exit.USAGE, "--except needs --all-groups");
        }
        if (!named.isEmpty()) {
            if (all) {
                throw new CommandException(Exit.USAGE, "use either --group or --all-groups");
            }
            return new GroupBatch(named.stream().map(GroupId::name).distinct().toList());
        }
        ClusterInfo status = cluster.status();
        String node = only == null ? null : Cluster.node(status, only.value()).node();
        if (all) {
            return allGroups(cluster, status, node);
        }
        if (node != null) {
            return onlyGroup(
                    cluster.replicas(node, "").stream()
                            .map(each -> GroupId.of(each.group()).name())
                            .toList());
        }
        GroupInventory inventory = new GroupInventory(cluster, status);
        List<String> open =
                inventory.names().stream()
                        .filter(name -> !inventory.openOn(name).isEmpty())
                        .toList();
        if (open.size() < status.groups()) {
            throw new CommandException(
                    Exit.REFUSED, GroupBatch.noReplicaResponds(status.groups() - open.size()));
        }
        return onlyGroup(open);
    }

    private GroupBatch allGroups(Cluster cluster, ClusterInfo status, @Nullable String node) {
        GroupInventory inventory = new GroupInventory(cluster, status);
        Set<String> names = new TreeSet<>(inventory.names());
        if (names.isEmpty() && inventory.unnamed() == 0) {
            throw noGroup();
        }
        List<String> warnings = new ArrayList<>(inventory.warnings());
        for (GroupId group : excepted) {
            if (names.remove(group.name())) {
                warnings.add("group " + group + " is left out by --except");
            }
        }
        if (node != null) {
            Set<String> elsewhere = new TreeSet<>(names);
            elsewhere.removeAll(inventory.storedOn(node));
            names.removeAll(elsewhere);
            if (!elsewhere.isEmpty()) {
                warnings.add(
                        node + " has no replica of these groups: " + String.join(", ", elsewhere));
            }
        }
        if (names.isEmpty() && inventory.unnamed() == 0) {
            throw new CommandException(
                    Exit.REFUSED, "no group is selected: " + String.join("; ", warnings));
        }
        Set<String> notOpen = new TreeSet<>(names);
        notOpen.removeIf(name -> !inventory.openOn(name).isEmpty());
        return new GroupBatch(
                List.copyOf(names), notOpen, node == null ? inventory.unnamed() : 0, warnings);
    }

    private static GroupBatch onlyGroup(List<String> names) {
        if (names.isEmpty()) {
            throw noGroup();
        }
        if (names.size() > 1) {
            throw new CommandException(
                    Exit.USAGE,
                    "there are "
                            + names.size()
                            + " groups, such as "
                            + names.get(0)
                            + "; use --group or --all-groups");
        }
        return new GroupBatch(names);
    }

    private static CommandException noGroup() {
        return new CommandException(
                Exit.REFUSED, "no group is open yet; run 'lockstep status --wait' first");
    }
}
