package dev.lockstep.examples.kv.server;

import java.time.Duration;

/**
 * The steps of a graceful stop, which reach each connection as events. A connection ends as soon as
 * it has nothing left to answer. In every phase, a request that gets no reply has not been run, so
 * a client may send it to another node.
 */
enum StopPhase {
    /**
     * Runs the requests that have been read, and the rest of an open transaction. A client that
     * resent only that rest would run it without its WATCH or MULTI.
     */
    FINISH_ACCEPTED(Duration.ofSeconds(2)),

    /** Starts nothing more, and waits for the batch in flight. */
    FINISH_IN_FLIGHT(Duration.ofSeconds(4)),

    /** Reports the batch in flight as unknown, and waits for the client to read its replies. */
    ABANDON_IN_FLIGHT(Duration.ofSeconds(2));

    /** The time after which the next phase starts or, finally, all connections are closed. */
    final Duration limit;

    StopPhase(Duration limit) {
        this.limit = limit;
    }
}
