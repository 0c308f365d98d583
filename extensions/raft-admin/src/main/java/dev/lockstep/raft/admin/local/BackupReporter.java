package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.api.BackupSchedule;
import dev.lockstep.raft.admin.doctor.NodeFacts;
import dev.lockstep.raft.backup.BackupStatus;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;

/** Describes this node's scheduled backups. */
public final class BackupReporter {
    private BackupReporter() {}

    /** Returns the report without touching the backup volume. */
    public static BackupSchedule report(RaftHost host) {
        ScheduledBackups backups = host.extension(ScheduledBackups.class);
        if (backups == null) {
            return new BackupSchedule(false, null, 0, 0, null, 0, null);
        }
        BackupStatus status = backups.status();
        return new BackupSchedule(
                true,
                status.directory().toString(),
                status.interval().toMillis(),
                status.age().toMillis(),
                Objects.toString(status.lastGoodSet(), null),
                status.lastGoodTime() == null ? 0 : status.lastGoodTime().toEpochMilli(),
                status.lastFailure());
    }

    /** Returns the groups that this node could save, and those that it has saved. */
    public static NodeFacts.Groups groups(RaftHost host) {
        List<GroupId> running = new ArrayList<>();
        for (RaftGroup group : host.groups()) {
            Configuration members = group.members();
            ReplicaId own =
                    members == null ? null : members.membership().on(host.identity().node());
            if (own != null && !own.isWitness()) {
                running.add(group.id());
            }
        }
        ScheduledBackups backups = host.extension(ScheduledBackups.class);
        return new NodeFacts.Groups(
                names(running),
                backups == null ? List.of() : names(backups.savedGroups()),
                backups == null ? List.of() : names(backups.exceptedGroups()));
    }

    private static List<String> names(Collection<GroupId> groups) {
        return groups.stream().map(GroupId::name).sorted().toList();
    }
}
