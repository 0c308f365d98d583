package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.replication.adapter.Api;
import dev.lockstep.raft.benchmarks.replication.adapter.Feature;
import dev.lockstep.raft.benchmarks.replication.adapter.StoreMode;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A group of measurements that can be selected. */
enum Suite {
    FLOOR,
    WRITES,
    SESSIONS,
    FOLLOWER,
    SPREAD,
    REMOTE,
    JSON,
    GROUPS,
    READS,
    OPEN_LOOP,
    ROCKSDB,
    TLS,
    TLS_GROUPS,
    FIVE_NODES,
    DELAY,
    START,
    FAILOVER;

    Topology topology(int groups, @Nullable StoreMode store) {
        return new Topology(
                this == FIVE_NODES ? 5 : store == null ? 3 : store.nodes(),
                this == TLS || this == TLS_GROUPS,
                Duration.ofMillis(this == DELAY ? 10 : 0),
                groups,
                store,
                switch (this) {
                    case REMOTE -> Api.REMOTE;
                    case JSON -> Api.JSON;
                    default -> Api.BYTES;
                });
    }

    Feature requires() {
        return switch (this) {
            case READS -> Feature.READS;
            case SESSIONS -> Feature.SESSIONS;
            case FOLLOWER, SPREAD -> Feature.FORWARDING;
            case GROUPS, TLS_GROUPS -> Feature.GROUPS;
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
