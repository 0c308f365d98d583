package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * The state of a node's scheduled backups.
 *
 * @param scheduled whether the node takes any; if not, the other fields are absent or 0
 * @param directory the configured directory
 * @param intervalMillis the configured time between sets
 * @param ageMillis the time since the last good set began or, without one, since the node started
 * @param lastGoodSet that set's directory; absent if there is none
 * @param lastGoodMillis when that set began, in milliseconds since the epoch; 0 if there is none
 * @param lastFailure why the last attempt failed; absent if it succeeded
 */
public record BackupSchedule(
        boolean scheduled,
        @Nullable String directory,
        long intervalMillis,
        long ageMillis,
        @Nullable String lastGoodSet,
        long lastGoodMillis,
        @Nullable String lastFailure) {}
