package dev.lockstep.raft.backup;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of a host's {@link ScheduledBackups}. A set is good once it is complete, synced and
 * verified.
 *
 * @param directory the configured directory
 * @param interval the configured time between sets
 * @param age the time since the last good set was started or, without one, since the host started
 * @param lastGoodSet that set's directory, or {@code null} if there is none
 * @param lastGoodTime when that set was started, or {@code null} if there is none
 * @param lastFailure why the last attempt or its cleanup failed, or {@code null} if it succeeded
 */
public record BackupStatus(
        Path directory,
        Duration interval,
        Duration age,
        @Nullable Path lastGoodSet,
        @Nullable Instant lastGoodTime,
        @Nullable String lastFailure) {}
