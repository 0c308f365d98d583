package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.runtime.backup.ReplicaData;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/** The replicas that are copied unchanged when some of a host's groups get a new history. */
final class OtherGroups {
    private final DataDirectory directory;
    private final LogStore store;
    private final Map<GroupId, RecoveredReplica> replicas = new TreeMap<>();

    /**
     * @throws RefusedException if a copy would hide that one of them has lost data
     */
    OtherGroups(DataDirectory directory, LogStore store, Collection<GroupId> chosen)
            throws IOException {
        this.directory = directory;
        this.store = store;
        if (!directory.summary().nameless().isEmpty()) {
            throw new RefusedException(
                    directory.path()
                            + " has groups of which only some records survived. Nothing was"
                            + " changed. Run 'cut --at-damage' first.");
        }
        for (GroupId group : directory.summary().groups()) {
            if (!chosen.contains(group)) {
                replicas.put(group, Groups.unaffected(store, group));
            }
        }
    }

    Set<GroupId> names() {
        return replicas.keySet();
    }

    /** Starts a directory of the same node, in which these replicas keep their incarnations. */
    NewDirectory newDirectory(Path into) throws IOException {
        HostIdentity identity = directory.identity();
        Map<GroupId, UUID> incarnations = new TreeMap<>();
        replicas.forEach((group, replica) -> incarnations.put(group, replica.id().incarnation()));
        return NewDirectory.at(
                into,
                identity.cluster(),
                identity.node(),
                incarnations,
                StorageInspection.formerGroups(store));
    }

    void copyTo(NewDirectory made) throws IOException {
        for (Map.Entry<GroupId, RecoveredReplica> each : replicas.entrySet()) {
            RecoveredReplica replica = each.getValue();
            new ReplicaCopier(made.store(), each.getKey())
                    .copyUnchanged(
                            replica.founding(),
                            replica.hardState(),
                            ReplicaData.of(store, each.getKey(), replica, replica.lastIndex()));
        }
    }
}
