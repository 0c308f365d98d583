package dev.lockstep.raft.admin.doctor;

import dev.lockstep.raft.admin.api.BackupSchedule;
import dev.lockstep.raft.admin.api.OptionsInfo;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node's measurements, for another node's comparison. The components from {@code unsyncedMillis}
 * to {@code certificates} are only for the doctor of version 0.3, which judges other nodes itself.
 * Only add fields.
 *
 * @param receivedMillis the node's wall clock after the request arrived
 * @param sentMillis its wall clock before the response left
 * @param unsyncedMillis the age of the oldest write that waits for a sync
 * @param volumesError why {@code volumes} is empty
 * @param descriptors null if the platform does not count them
 * @param certificates those in use, which may differ from the files
 * @param groups null if the node runs a release before 0.6
 */
public record NodeFacts(
        long receivedMillis,
        long sentMillis,
        OptionsInfo options,
        BackupSchedule backup,
        long unsyncedMillis,
        List<Volume> volumes,
        @Nullable String volumesError,
        @Nullable Descriptors descriptors,
        List<Certificate> certificates,
        @Nullable Groups groups) {
    /** The route that serves the facts. */
    public static final String PATH = "/v1/peer/facts";

    public NodeFacts {
        volumes = List.copyOf(volumes);
        certificates = List.copyOf(certificates);
        Objects.requireNonNull(options, "options");
        Objects.requireNonNull(backup, "backup");
    }

    /** Creates the facts of a node that does not list its groups. */
    public NodeFacts(
            long receivedMillis,
            long sentMillis,
            OptionsInfo options,
            BackupSchedule backup,
            long unsyncedMillis,
            List<Volume> volumes,
            @Nullable String volumesError,
            @Nullable Descriptors descriptors,
            List<Certificate> certificates) {
        this(
                receivedMillis,
                sentMillis,
                options,
                backup,
                unsyncedMillis,
                volumes,
                volumesError,
                descriptors,
                certificates,
                null);
    }

    /**
     * The names of a node's groups.
     *
     * @param running the open groups of which it is a full member
     * @param saved the groups in its last good scheduled set
     * @param excepted the groups that its schedule leaves out
     */
    public record Groups(List<String> running, List<String> saved, List<String> excepted) {}

    /** A file system that holds {@code contents}, such as "log". Its size is 0 if unknown. */
    public record Volume(String contents, long usableBytes, long totalBytes) {}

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
