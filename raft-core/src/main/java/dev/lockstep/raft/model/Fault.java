package dev.lockstep.raft.model;

/**
 * The reason why a replica or host halted or refused something. See {@code
 * docs/operations/troubleshooting.md} for remedies.
 *
 * @param code a stable identifier for programs and alerts
 * @param message what happened and where, what it means for the data, and what to do
 */
public record Fault(Code code, String message) {
    /** Stable identifiers of faults. */
    public enum Code {
        /**
         * The node's directory was wiped, so its replica is no longer the voter that the group
         * knows.
         */
        AMNESIA,
        /**
         * The node's directory was replaced by an older copy and lacks data that the node
         * acknowledged.
         */
        LOG_REVERTED,
        /** The nodes disagree about the group's initial voters. */
        FOUNDING_MISMATCH,
        /**
         * Bootstrap is waiting for initial voters, or for unreachable peers on which the group may
         * already exist.
         */
        FOUNDING_WAITS,
        /**
         * The peer belongs to another cluster, is not the expected node, or uses a node ID that
         * another process uses.
         */
        WRONG_PEER,
        /**
         * One of two hosts failed to prove its identity by certificate, or is not a node that the
         * other accepts.
         */
        PEER_AUTH_FAILED,
        /**
         * The hosts have no protocol version in common, or a file has an unsupported format
         * version.
         */
        INCOMPATIBLE_VERSION,
        /** The directory belongs to another cluster or node. */
        WRONG_DIRECTORY,
        /** The directory is in use by another process. */
        DIRECTORY_LOCKED,
        /** Durable log data is corrupt. */
        LOG_CORRUPT,
        /** A log file is missing or truncated. */
        LOG_GAP,
        /** A durable snapshot is corrupt or missing. */
        SNAPSHOT_CORRUPT,
        /**
         * The disk has no space for the log. Acknowledged data is safe, and the host resumes
         * automatically when space is available.
         */
        DISK_FULL,
        /**
         * A disk operation failed. After a failed write or sync, the disk's contents are unknown.
         */
        STORAGE_FAILED,
        /** The replica's state differs from a majority's although their logs match. */
        STATE_DIVERGED,
        /** A durable state machine's store does not match the replica's log. */
        STATE_MISMATCH,
        /** The state machine threw an exception. */
        STATE_MACHINE_FAILED,
        /** An internal invariant was violated. This is a bug in Lockstep. */
        BUG,
        /**
         * An {@link OutOfMemoryError}, {@link StackOverflowError} or {@link LinkageError}
         * interrupted the host's work. The whole host has stopped and must be restarted.
         */
        JVM_ERROR
    }

    @Override
    public String toString() {
        return code + ": " + LogText.escape(message);
    }
}
