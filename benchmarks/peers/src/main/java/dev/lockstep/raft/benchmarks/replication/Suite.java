package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.replication.adapter.Feature;
import java.time.Duration;
import java.util.Locale;

/** A group of measurements that can be selected. */
enum Suite {
    FLOOR,
    WRITES,
    READS,
    OPEN_LOOP,
    TLS,
    FIVE_NODES,
    DELAY,
    FAILOVER;

    Topology topology() {
        return new Topology(
                this == FIVE_NODES ? 5 : 3, this == TLS, Duration.ofMillis(this == DELAY ? 10 : 0));
    }

    Feature requires() {
        return switch (this) {
            case READS -> Feature.READS;
            case TLS -> Feature.TLS;
            case DELAY -> Feature.DELAY;
            default -> Feature.WRITES;
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
