package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.ClusterNode;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that choose the groups for a command. */
final class GroupSelection {
    @Option(
            names = {"-g", "--group"},
            paramLabel = "GROUP",
            description = "A group; repeatable. Default: the only group.")
    List<GroupId> named = new ArrayList<>();

    @Option(names = "--all-groups", description = "Every group, in turn.")
    boolean all;

    List<String> resolve(Cluster cluster) {
        return resolve(cluster, null);
    }

    /** Returns the named groups, or else those of one node or, if it is null, of all nodes. */
    List<String> resolve(Cluster cluster, @Nullable NodeId only) {
        if (!named.isEmpty()) {
            if (all) {
                throw new CommandException(Exit.USAGE, "use either --group or --all-groups");
            }
            return named.stream().map(GroupId::name).distinct().toList();
        }
        ClusterInfo status = cluster.status();
        Set<String> names = new TreeSet<>();
        for (ClusterNode node :
                only == null ? status.nodes() : List.of(Cluster.node(status, only.value()))) {
            if (only != null || node.info() != null && names.size() < status.groups()) {
                // The names become parts of URLs and file names, so validate them.
                cluster.replicas(node.node(), "")
                        .forEach(each -> names.add(GroupId.of(each.group()).name()));
            }
        }
        if (only == null && names.size() < status.groups()) {
            throw new CommandException(
                    Exit.REFUSED,
                    "no replica responds for "
                            + Output.count(status.groups() - names.size(), "group")
                            + ", so nothing was done; start the nodes that are down, or use --group");
        }
        if (names.isEmpty()) {
            throw new CommandException(
                    Exit.REFUSED, "no group is open yet; run 'lockstep status --wait' first");
        }
        if (names.size() > 1 && !all) {
            throw new CommandException(
                    Exit.USAGE,
                    "there are "
                            + names.size()
                            + " groups, such as "
                            + names.iterator().next()
                            + "; use --group or --all-groups");
        }
        return List.copyOf(names);
    }
}
