package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.history.Request;

/** A request of the harness itself to a {@link RocksServer}. Its response is a number. */
enum Control {
    /** Waits until the node serves linearizable reads. */
    READY,
    /** Returns the node's term if it leads, and otherwise 0. */
    LEADER_TERM,
    /** Returns a checksum of every local key and value. */
    DIGEST,
    /** Overwrites the padding, which gives the next transfer new files to send. */
    PAD,
    /** Takes a snapshot, which compacts the log. */
    SNAPSHOT,
    /**
     * Returns the percentage of the running download, 100 if this process has installed a snapshot,
     * and otherwise -1.
     */
    DOWNLOAD,
    /** Returns 1 if the download is complete or the node has caught up, and otherwise 0. */
    DOWNLOAD_ENDED;

    static final String WORKLOAD = "control";

    Request request() {
        return Request.of(WORKLOAD, "", name());
    }
}
