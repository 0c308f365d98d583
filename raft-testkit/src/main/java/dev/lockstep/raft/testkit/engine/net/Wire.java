package dev.lockstep.raft.testkit.engine.net;

import dev.lockstep.raft.spi.Lane;

/** The state of one direction between two hosts. */
final class Wire {
    final Link link;

    Wire(Link link, long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
        this.link = link;
    }

    /** The number of active cuts; messages are dropped while it is positive. */
    int cuts;

    /** Extra latency for each message. */
    long slownessNanos;

    /** The bandwidth, or 0 if it is unlimited. */
    long bytesPerSecond;

    private final LaneState control = new LaneState();
    private final LaneState log = new LaneState();
    private final LaneState snapshot = new LaneState();

    /** Messages of one lane keep their order, as in the production transport. */
    static final class LaneState {
        /** Messages are held back until this time. */
        long cloggedUntilNanos;

        /** The arrival time of the last in-order message. */
        long lastArrivalNanos;

        int inFlight;
    }

    LaneState of(Lane lane) {
        return switch (lane) {
            case CONTROL -> control;
            case LOG -> log;
            case SNAPSHOT -> snapshot;
        };
    }

    boolean isCut() {
        return cuts > 0;
    }
}
