package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.api.BackupSchedule;
import dev.lockstep.raft.backup.BackupStatus;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.node.RaftHost;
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
}
