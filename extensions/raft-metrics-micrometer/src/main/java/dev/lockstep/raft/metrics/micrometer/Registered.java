package dev.lockstep.raft.metrics.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** A set of meters that share tags and are removed together. */
final class Registered {
    /**
     * From a hand-off between threads to the default request timeout, and densest where syncs and
     * commits fall. Each bucket is a time series per timer and group.
     */
    private static final Duration[] TIME_BUCKETS =
            LongStream.of(
                            25,
                            100,
                            250,
                            500,
                            1_000,
                            2_500,
                            5_000,
                            10_000,
                            25_000,
                            100_000,
                            250_000,
                            1_000_000,
                            10_000_000)
                    .mapToObj(micros -> Duration.ofNanos(micros * 1_000))
                    .toArray(Duration[]::new);

    private static final double[] COUNT_BUCKETS = {1, 4, 16, 64, 256, 1024};
    private static final double[] BYTE_BUCKETS = {
        256, 1 << 10, 4 << 10, 16 << 10, 64 << 10, 256 << 10, 1 << 20, 4 << 20, 16 << 20
    };

    private final MeterRegistry registry;
    private final Tags tags;
    private final boolean histograms;
    private volatile boolean removed;
    private final Set<Meter> meters = ConcurrentHashMap.newKeySet();

    Registered(MeterRegistry registry, Tags tags, boolean histograms) {
        this.registry = registry;
        this.tags = tags;
        this.histograms = histograms;
    }

    Timer timer(String name, String description, String... extraTags) {
        return track(
                Timer.builder(name)
                        .description(description)
                        .tags(tags.and(extraTags))
                        .serviceLevelObjectives(histograms ? TIME_BUCKETS : null)
                        .register(registry));
    }

    DistributionSummary summary(String name, String unit, String description) {
        DistributionSummary.Builder builder =
                DistributionSummary.builder(name)
                        .baseUnit(unit)
                        .description(description)
                        .tags(tags);
        if (histograms) {
            builder.serviceLevelObjectives(unit.equals("bytes") ? BYTE_BUCKETS : COUNT_BUCKETS);
        }
        return track(builder.register(registry));
    }

    Counter counter(String name, String description, String... extraTags) {
        return track(
                Counter.builder(name)
                        .description(description)
                        .tags(tags.and(extraTags))
                        .register(registry));
    }

    /**
     * Registers a counter. Micrometer holds a counter's object weakly, but its function strongly.
     */
    void counter(String name, String description, DoubleSupplier total) {
        FunctionCounter unused =
                track(
                        FunctionCounter.builder(name, this, self -> total.getAsDouble())
                                .description(description)
                                .tags(tags)
                                .register(registry));
    }

    /** Holds the supplier strongly, because it would otherwise be garbage collected. */
    void gauge(String name, String description, Supplier<Number> value, String... extraTags) {
        Gauge unused =
                track(
                        Gauge.builder(name, value)
                                .description(description)
                                .tags(tags.and(extraTags))
                                .strongReference(true)
                                .register(registry));
    }

    private <M extends Meter> M track(M meter) {
        meters.add(meter);
        if (removed) { // registered after removeAll
            Meter unused = registry.remove(meter);
        }
        return meter;
    }

    void remove(Meter... obsolete) {
        for (Meter meter : obsolete) {
            meters.remove(meter);
            Meter unused = registry.remove(meter);
        }
    }

    /** Removes all meters, including any that are registered later. */
    void removeAll() {
        removed = true;
        for (Meter meter : meters) {
            Meter unused = registry.remove(meter);
        }
        meters.clear();
    }
}
