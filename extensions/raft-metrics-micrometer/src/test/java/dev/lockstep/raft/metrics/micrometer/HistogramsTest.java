package dev.lockstep.raft.metrics.micrometer;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSupport;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

final class HistogramsTest {
    private final MeterRegistry registry =
            new SimpleMeterRegistry(SimpleConfig.DEFAULT, new MockClock());
    private final MicrometerMetrics.Builder builder = MicrometerMetrics.builder(registry, "n1");

    @Test
    void bucketsResolveASyncFasterThanAMillisecond() {
        builder.histograms().build().logWritten(0, MICROSECONDS.toNanos(180), 3, 5_000);

        assertThat(buckets("lockstep.log.write"))
                .hasSize(13)
                .contains(new CountAtBucket(100e3, 0), new CountAtBucket(250e3, 1))
                .endsWith(new CountAtBucket(10e9, 1));
        assertThat(buckets("lockstep.log.writes"))
                .hasSize(6)
                .startsWith(new CountAtBucket(1.0, 0), new CountAtBucket(4.0, 1));
        assertThat(buckets("lockstep.log.bytes"))
                .hasSize(9)
                .contains(new CountAtBucket(4096.0, 0), new CountAtBucket(16384.0, 1));
    }

    @Test
    void bucketsAreOffByDefault() {
        builder.build().logWritten(0, 1, 1, 1);

        assertThat(buckets("lockstep.log.write")).isEmpty();
        assertThat(buckets("lockstep.log.bytes")).isEmpty();
    }

    @Test
    void bucketsAreRemovedWithTheirGroup() {
        MicrometerMetrics metrics = builder.histograms().build();
        var before = registry.getMeters();
        metrics.groupOpened(new GroupId("g"));
        assertThat(buckets("lockstep.commit")).isNotEmpty();

        metrics.groupClosed(new GroupId("g"));

        assertThat(registry.getMeters()).containsExactlyInAnyOrderElementsOf(before);
    }

    private CountAtBucket[] buckets(String name) {
        return ((HistogramSupport) registry.get(name).meter()).takeSnapshot().histogramCounts();
    }
}
