package dev.lockstep.raft.harness.nemesis;

/**
 * The part of a cluster that a fault controls. A combination has at most one fault per layer, so
 * that no fault undoes another. Layers are injected in this order and healed in reverse.
 */
enum Layer {
    /** First, because replicas may be wiped, removed or upgraded only while all are healthy. */
    REPLICAS,
    CLOCKS,
    LINKS,
    /** Processes and their disks. */
    PROCESSES,
    LEADERSHIP,
    SNAPSHOTS
}
