package dev.lockstep.raft.backup;

import dev.lockstep.raft.model.GroupId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/** The settings of {@link ScheduledBackups.Builder}. */
record BackupPolicy(
        Path directory, Duration interval, int keep, boolean compress, Set<GroupId> except) {}
