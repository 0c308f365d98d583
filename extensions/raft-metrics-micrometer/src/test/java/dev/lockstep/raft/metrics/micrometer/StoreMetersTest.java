package dev.lockstep.raft.metrics.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.spi.StoreMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class StoreMetersTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final MicrometerMetrics.Builder builder = MicrometerMetrics.builder(registry, "n1");

    private record Memory(String name, long usedBytes, long limitBytes)
            implements StoreMetrics.Cache {}

    private static final class Store implements StoreMetrics {
        final String cache;
        OptionalLong size = OptionalLong.of(100);
        OptionalLong stalls = OptionalLong.of(0);

        Store(String cache) {
            this.cache = cache;
        }

        @Override
        public OptionalLong sizeBytes() {
            return size;
        }

        @Override
        public Optional<Boolean> isStalled() {
            return Optional.of(cache.equals("own"));
        }

        @Override
        public OptionalLong stalledNanos() {
            return stalls;
        }

        @Override
        public Optional<Cache> cache() {
            return Optional.of(new Memory(cache, 3, 10));
        }
    }

    private static Store open(MicrometerMetrics metrics, String group, String cache) {
        Store store = new Store(cache);
        metrics.groupOpened(GroupId.of(group));
        metrics.storeAttached(GroupId.of(group), store);
        return store;
    }

    private double value(String name, String... tags) {
        return registry.get("lockstep." + name)
                .tags(tags)
                .meter()
                .measure()
                .iterator()
                .next()
                .getValue();
    }

    @Test
    void totalsCountASharedCacheOnceAndNeedNoGroupTags() {
        MicrometerMetrics metrics = builder.withoutGroupTag().build();
        assertThat(registry.find("lockstep.stores.size.bytes").meters()).isEmpty();
        open(metrics, "a", "shared");
        open(metrics, "b", "shared");
        open(metrics, "c", "own");

        assertThat(value("stores.size.bytes")).isEqualTo(300);
        assertThat(value("stores.stalled")).isEqualTo(1);
        assertThat(value("stores.cache.used.bytes")).isEqualTo(6);
        assertThat(value("stores.cache.limit.bytes")).isEqualTo(20);
        assertThat(registry.getMeters()).noneMatch(meter -> meter.getId().getTag("group") != null);
    }

    @Test
    void unavailableStoreIsUnknownAndClosedStoreIsDropped() {
        MicrometerMetrics metrics = builder.build();
        open(metrics, "a", "shared").size = OptionalLong.empty();
        open(metrics, "b", "shared");
        assertThat(value("group.store.size.bytes", "group", "a")).isNaN();
        assertThat(value("stores.size.bytes")).isEqualTo(100);

        metrics.groupClosed(GroupId.of("b"));
        assertThat(value("stores.size.bytes")).isZero();
        assertThat(registry.getMeters())
                .noneMatch(meter -> "b".equals(meter.getId().getTag("group")));

        metrics.close();
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void stallTimeNeverFalls() {
        MicrometerMetrics metrics = builder.build();
        Store store = open(metrics, "a", "own");
        store.stalls = OptionalLong.of(5_000_000_000L);
        assertThat(value("group.store.stall.seconds")).isEqualTo(5);
        store.stalls = OptionalLong.empty();
        assertThat(value("stores.stall.seconds")).isEqualTo(5);

        store.stalls = OptionalLong.of(2_000_000_000L); // restored from a snapshot
        assertThat(value("stores.stall.seconds")).isEqualTo(7);
        assertThat(value("group.store.stall.seconds")).isEqualTo(7);

        metrics.groupClosed(GroupId.of("a"));
        assertThat(value("stores.stall.seconds")).isEqualTo(7);
    }
}
