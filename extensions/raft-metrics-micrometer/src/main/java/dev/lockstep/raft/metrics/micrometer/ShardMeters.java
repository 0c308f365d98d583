package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.ShardStatus;
import dev.lockstep.raft.shards.Shards;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;

/** The gauges of one shard set. Only this class uses raft-shards, which is optional. */
final class ShardMeters {
    /** One status serves all gauges of a scrape. */
    private static final long REUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RaftHost host;
    private final String set;
    private Optional<ShardStatus> status = Optional.empty();
    private long sampledNanos;

    ShardMeters(RaftHost host, String set) {
        this.host = host;
        this.set = set;
    }

    void register(Registered registered) {
        for (ShardStatus.Reason reason : ShardStatus.Reason.values()) {
            registered.gauge(
                    "lockstep.shards.moves",
                    "Groups of the set that do not have their wanted members",
                    of(now -> now.moves().stream().filter(move -> move.reason() == reason).count()),
                    "set",
                    set,
                    "reason",
                    reason.name(),
                    "blocked",
                    Boolean.toString(reason.isBlocked()));
        }
        registered.gauge(
                "lockstep.shards.wanted",
                "Shards that this host should hold",
                ofHost(ShardStatus.Host::wanted),
                "set",
                set);
        registered.gauge(
                "lockstep.shards.replicas",
                "Shards in which this host votes",
                ofHost(ShardStatus.Host::replicas),
                "set",
                set);
        registered.gauge(
                "lockstep.shards.led",
                "Shards led by this host",
                ofHost(ShardStatus.Host::leaders),
                "set",
                set);
    }

    private Supplier<Number> ofHost(ToIntFunction<ShardStatus.Host> value) {
        return of(
                now ->
                        now.hosts().stream()
                                .filter(each -> each.node().equals(host.identity().node()))
                                .mapToInt(value)
                                .sum());
    }

    private Supplier<Number> of(ToLongFunction<ShardStatus> value) {
        return () -> sample().map(now -> (double) value.applyAsLong(now)).orElse(Double.NaN);
    }

    /** Returns nothing while the set starts. */
    private synchronized Optional<ShardStatus> sample() {
        if (status.isEmpty() || System.nanoTime() - sampledNanos >= REUSE_NANOS) {
            status =
                    Shards.on(host).stream()
                            .filter(each -> each.name().equals(set))
                            .findFirst()
                            .map(Shards::status);
            sampledNanos = System.nanoTime();
        }
        return status;
    }
}
