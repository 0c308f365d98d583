package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.history.Request;

/** A request of the harness itself to a {@link RequestServer}. Its response is a number. */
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
    DOWNLOAD_ENDED,
    /**
     * Sets the arguments as the hosts of the shards, and returns the number of replicas to copy.
     */
    SET_HOSTS,
    /** Returns the number of moves that are left. Fails unless the arguments are the host list. */
    MOVES,
    /** Like {@link #MOVES}, but fails with the reason if a move is left. */
    SETTLED,
    /** Returns the shards in which the node votes, one bit each. */
    VOTING,
    /** Returns the shards of which the node has a log, one bit each. */
    LOGS;

    static final String WORKLOAD = "control";

    Request request(String... arguments) {
        return Request.of(WORKLOAD, "", name(), arguments);
    }
}
