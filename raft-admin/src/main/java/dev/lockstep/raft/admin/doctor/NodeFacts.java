package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.BackupSchedule;
import dev.lockstep.raft.admin.api.OptionsInfo;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node's measurements. Nodes of different versions read them, so only add fields.
 *
 * @param receivedMillis the node's wall clock after the request arrived
 * @param sentMillis its wall clock before the response left
 * @param syncs the latest log syncs; null if none was observed
 * @param unsyncedMillis the age of the oldest write that waits for a sync
 * @param volumesError why {@code volumes} is empty
 * @param descriptors null if the platform does not count them
 * @param certificates those in use, which may differ from the files
 * @param directories those that hold data or scheduled backups; null before version 0.4
 * @param groupsAtLogLimit up to 50 groups that have used their share of the log, the largest first;
 *     null before version 0.4
 */
public record NodeFacts(
        long receivedMillis,
        long sentMillis,
        @Nullable Syncs syncs,
        long unsyncedMillis,
        List<Volume> volumes,
        @Nullable String volumesError,
        @Nullable Descriptors descriptors,
        List<Certificate> certificates,
        OptionsInfo options,
        BackupSchedule backup,
        @Nullable List<Directory> directories,
        @Nullable List<String> groupsAtLogLimit) {
    /** The route that serves the facts. */
    public static final String PATH = "/v1/peer/facts";

    public NodeFacts {
        volumes = List.copyOf(volumes);
        certificates = List.copyOf(certificates);
        Objects.requireNonNull(options, "options");
        Objects.requireNonNull(backup, "backup");
    }

    /** The durations of log syncs, the last of which ended {@code ageMillis} ago. */
    public record Syncs(long count, double meanMillis, double maxMillis, long ageMillis) {}

    /** A file system that holds {@code contents}, such as "log". Its size is 0 if unknown. */
    public record Volume(String contents, long usableBytes, long totalBytes) {}

    /** A directory and its mode, such as "rwxr-x---", which is null if it is unknown. */
    public record Directory(String path, @Nullable String mode) {}

    /** The process's file descriptors. */
    public record Descriptors(long open, long limit) {}

    /**
     * A certificate of a port.
     *
     * @param port {@code transport}, {@code client} or {@code admin}
     * @param trusted whether it is a trusted CA, rather than part of the port's own chain
     * @param key equal for certificates with the same public key
     */
    public record Certificate(
            String port,
            boolean trusted,
            String subject,
            String key,
            long notBeforeMillis,
            long notAfterMillis) {}
}
