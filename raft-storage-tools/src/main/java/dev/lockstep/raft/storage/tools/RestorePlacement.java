package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes are the voters of each restored group.
 *
 * @param self the node that this restore is for
 * @param listed the nodes of {@code --voters}, or null if the option is absent
 * @param keeps whether each group keeps its own voters, as far as they are listed
 */
record RestorePlacement(NodeId self, @Nullable List<NodeId> listed, boolean keeps) {
    private static final int MAX_EXAMPLES = 3;

    /**
     * @param names the value of {@code --voters}, or null
     * @throws IllegalArgumentException if {@link RestoreVoters#parse} refuses the names
     */
    static RestorePlacement parse(NodeId self, @Nullable List<String> names, boolean keeps) {
        return new RestorePlacement(
                self, names == null ? null : RestoreVoters.parse(self, names).all(), keeps);
    }

    /** Returns the voters of every group, unless the groups keep their own. */
    RestoreVoters common() {
        return new RestoreVoters(self, listed == null ? List.of(self) : listed);
    }

    /** Returns a group's voters, which need not include this node. */
    RestoreVoters of(BackupHeader backup) throws RefusedException {
        if (!keeps) {
            return common();
        }
        List<NodeId> voters = new ArrayList<>(fullVoters(backup));
        if (listed != null) {
            voters.retainAll(listed);
        }
        if (voters.isEmpty()) {
            throw new RefusedException(
                    ("group '%s' had the voters %s, and --voters lists none of them. Nothing was"
                                    + " changed. Give a new host the name of one of them.")
                            .formatted(backup.group(), fullVoters(backup)));
        }
        return new RestoreVoters(self, List.copyOf(voters));
    }

    /** Returns the full voters; in a joint configuration, those that the change leads to. */
    private static List<NodeId> fullVoters(BackupHeader backup) {
        return backup.membership().voters().stream()
                .filter(voter -> !voter.isWitness())
                .map(ReplicaId::node)
                .toList();
    }

    /** Names the members that a group does not get back. */
    void printOmitted(Terminal terminal, BackupHeader backup, RestoreVoters voters) {
        List<String> omitted =
                backup.membership().replicas().stream()
                        .filter(member -> !voters.all().contains(member.node()))
                        .map(member -> member.node() + (member.isWitness() ? " (witness)" : ""))
                        .toList();
        if (!omitted.isEmpty()) {
            terminal.print(
                    "  Its former members %s are not restored. Once it serves, add those that it"
                            + " needs with 'lockstep members add NODE --group GROUP'.",
                    omitted);
        }
    }

    /** Warns if the groups were on some of the hosts, and are now put on the same ones. */
    void warnOfChange(Terminal terminal, List<BackupHeader> backups) {
        List<NodeId> all = common().all();
        List<BackupHeader> moved =
                backups.stream().filter(backup -> !fullVoters(backup).equals(all)).toList();
        boolean wasPlaced =
                backups.stream().map(RestorePlacement::fullVoters).distinct().count() > 1
                        || moved.stream().anyMatch(backup -> all.containsAll(fullVoters(backup)));
        if (!keeps && wasPlaced) {
            terminal.print(
                    "Warning: this changes the voters of %d of %d groups to %s (%s). A group serves"
                            + " only once the application has opened it on each of its new voters. To"
                            + " keep each group on its hosts, use --keep-voters.",
                    moved.size(),
                    backups.size(),
                    all,
                    String.join(
                            ", ",
                            moved.stream()
                                    .limit(MAX_EXAMPLES)
                                    .map(each -> "'" + each.group() + "' had " + fullVoters(each))
                                    .toList()));
        }
    }
}
