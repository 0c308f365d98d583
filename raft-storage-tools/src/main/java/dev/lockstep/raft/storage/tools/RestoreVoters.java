package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The voters of a restored group.
 *
 * @param self the node that this restore is for
 * @param all all voters, sorted
 */
record RestoreVoters(NodeId self, List<NodeId> all) {
    /**
     * Parses the {@code --voters} option.
     *
     * @param listed names, or peers as {@code name=host:port}
     * @throws IllegalArgumentException if a name is invalid or repeated, or the node is missing
     */
    static RestoreVoters parse(NodeId self, List<String> listed) {
        TreeSet<NodeId> all = new TreeSet<>();
        for (String each : listed) {
            NodeId voter = NodeId.of(each.split("=", 2)[0].strip());
            if (!all.add(voter)) {
                throw new IllegalArgumentException(voter + " is named twice");
            }
        }
        if (!all.contains(self)) {
            throw new IllegalArgumentException(
                    all
                            + " does not include this node, "
                            + self
                            + ". A node that is not listed needs no restore: start it with an"
                            + " empty directory and add it");
        }
        return new RestoreVoters(self, List.copyOf(all));
    }

    /**
     * Refuses a witness among the voters. It would not start on a restored directory, and the other
     * voters would wait for it forever.
     *
     * @param listed the witnesses of the new cluster, or null to assume those of the backup
     */
    void refuseWitnesses(@Nullable List<String> listed, BackupHeader backup)
            throws RefusedException {
        for (NodeId voter : all) {
            ReplicaId before = backup.membership().on(voter);
            boolean isWitness =
                    listed == null
                            ? !isAlone() && before != null && before.isWitness()
                            : listed.stream().map(String::strip).anyMatch(voter.value()::equals);
            if (isWitness) {
                throw new RefusedException(
                        ("%1$s is a witness according to %2$s, and a witness cannot be restored."
                                        + " Nothing was changed. Restore on the full nodes only, without"
                                        + " %1$s in --voters. Then start %1$s with an empty directory, and"
                                        + " run 'lockstep members add %1$s --witness --all-groups'. To"
                                        + " restore it as a full node instead, pass --witnesses=''.")
                                .formatted(
                                        voter,
                                        listed == null
                                                ? "the backup of group '" + backup.group() + "'"
                                                : "--witnesses or LOCKSTEP_WITNESSES"));
            }
        }
    }

    boolean includesSelf() {
        return all.contains(self);
    }

    boolean isAlone() {
        return all.size() == 1;
    }

    /** Returns whether this node stores the data, which the others receive from it. */
    boolean storesData() {
        return self.equals(all.get(0));
    }

    /**
     * Returns the record that the voters compare at their first start, or null for a sole voter. It
     * covers the uncompressed content and the floors as given, and nothing that depends on a clock.
     */
    @Nullable Founding provisional(
            BackupReader backup, @Nullable Long indexFloor, @Nullable Long termFloor) {
        if (isAlone()) {
            return null;
        }
        BackupHeader header = backup.header();
        String identity =
                String.join(
                        " ",
                        header.founding().toString(),
                        header.node().value(),
                        Long.toString(header.createdMillis()),
                        Long.toString(header.last().term()),
                        Long.toString(header.last().index()),
                        Long.toString(backup.bytes()),
                        Integer.toString(backup.checksum()),
                        String.valueOf(indexFloor),
                        String.valueOf(termFloor));
        return Founding.provisional(
                UUID.nameUUIDFromBytes(identity.getBytes(StandardCharsets.UTF_8)), all);
    }

    /** Describes the node's place in the cluster, to follow "with". */
    String describe() {
        return "node " + self + (isAlone() ? " as the only voter" : " as one of the voters " + all);
    }
}
