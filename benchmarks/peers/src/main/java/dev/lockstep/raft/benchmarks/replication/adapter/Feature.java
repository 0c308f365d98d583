package dev.lockstep.raft.benchmarks.replication.adapter;

/** A capability that a measurement requires of an adapter. */
public enum Feature {
    WRITES,
    SESSIONS,
    FORWARDING,
    GROUPS,
    READS,
    TLS,
    DELAY
}
