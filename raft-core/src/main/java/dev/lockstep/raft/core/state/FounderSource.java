package dev.lockstep.raft.core.state;

/** Says where a replica without a bootstrap record gets its group's initial voters. */
public enum FounderSource {
    /** The configured list, which never changes. */
    CONFIGURED,

    /** A manager's list, which never changes. A host that joins later may have a longer one. */
    MANAGED,

    /** The voters of the host's other groups, and the configured list until they are known. */
    CLUSTER_OR_CONFIGURED,

    /** The voters of the host's other groups. Bootstrap waits until they are known. */
    CLUSTER,

    /** The list that the full replicas announce. Bootstrap waits until one of them has. */
    ANNOUNCED
}
