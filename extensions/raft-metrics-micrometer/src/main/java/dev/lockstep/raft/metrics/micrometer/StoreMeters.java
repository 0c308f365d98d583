package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.spi.StoreMetrics;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The meters of a host's stores: totals, which appear with the first store, and those of each. */
final class StoreMeters {
    private static final String OF_HOST = "lockstep.stores.";
    private static final String OF_GROUP = "lockstep.group.store.";
    private static final String STALLS = "stall.seconds";
    private static final String STALLS_HELP = "Time for which stores have delayed writes";

    private record Figure(String name, String help, Function<StoreMetrics, OptionalLong> value) {}

    private static final List<Figure> FIGURES =
            List.of(
                    new Figure("size.bytes", "Size of the stored state", StoreMetrics::sizeBytes),
                    new Figure(
                            "compaction.pending.bytes",
                            "Bytes that compaction still has to rewrite",
                            StoreMetrics::pendingCompactionBytes),
                    new Figure("stalled", "Stores that slow or stop writes", StoreMeters::stalled));

    private final Registered ofHost;
    private final AtomicBoolean hasTotals = new AtomicBoolean();
    private final Map<GroupId, Store> stores = new ConcurrentHashMap<>();

    /** Includes the stores that have closed, because a counter must not fall. */
    private final AtomicLong stalledNanos = new AtomicLong();

    StoreMeters(Registered ofHost) {
        this.ofHost = ofHost;
    }

    private static OptionalLong stalled(StoreMetrics store) {
        return store.isStalled().stream().mapToLong(stalled -> stalled ? 1 : 0).findAny();
    }

    /**
     * Adds a store to the totals.
     *
     * @param ofGroup receives the store's own meters, unless it is null
     */
    void add(GroupId group, StoreMetrics metrics, @Nullable Registered ofGroup) {
        Store store = new Store(metrics);
        stores.put(group, store);
        if (hasTotals.compareAndSet(false, true)) {
            registerTotals();
        }
        if (ofGroup != null) {
            for (Figure figure : FIGURES) {
                ofGroup.gauge(
                        OF_GROUP + figure.name(),
                        figure.help(),
                        () -> orNaN(figure.value().apply(metrics)));
            }
            ofGroup.counter(OF_GROUP + STALLS, STALLS_HELP, () -> store.readStalls() / 1e9);
        }
    }

    private static double orNaN(OptionalLong value) {
        return value.isPresent() ? (double) value.getAsLong() : Double.NaN;
    }

    void remove(GroupId group) {
        stores.remove(group);
    }

    void clear() {
        stores.clear();
    }

    private void registerTotals() {
        for (Figure figure : FIGURES) {
            ofHost.gauge(
                    OF_HOST + figure.name(),
                    figure.help(),
                    () ->
                            stores.values().stream()
                                    .mapToLong(
                                            store -> figure.value().apply(store.metrics).orElse(0))
                                    .sum());
        }
        ofHost.counter(
                OF_HOST + STALLS,
                STALLS_HELP,
                () -> {
                    stores.values().forEach(Store::readStalls);
                    return stalledNanos.get() / 1e9;
                });
        ofHost.gauge(
                OF_HOST + "cache.used.bytes",
                "Memory in the stores' caches",
                () -> sumOfCaches(StoreMetrics.Cache::usedBytes));
        ofHost.gauge(
                OF_HOST + "cache.limit.bytes",
                "Size of the stores' caches",
                () -> sumOfCaches(StoreMetrics.Cache::limitBytes));
    }

    private long sumOfCaches(ToLongFunction<StoreMetrics.Cache> value) {
        return stores.values().stream()
                .flatMap(store -> store.metrics.cache().stream())
                .distinct()
                .mapToLong(value)
                .sum();
    }

    private final class Store {
        final StoreMetrics metrics;
        private long reportedNanos;
        private long totalNanos;

        Store(StoreMetrics metrics) {
            this.metrics = metrics;
        }

        /** Returns the total across restores, at which the store's own count starts again. */
        synchronized long readStalls() {
            long now = metrics.stalledNanos().orElse(reportedNanos);
            long added = now < reportedNanos ? now : now - reportedNanos;
            reportedNanos = now;
            totalNanos += added;
            stalledNanos.addAndGet(added);
            return totalNanos;
        }
    }
}
