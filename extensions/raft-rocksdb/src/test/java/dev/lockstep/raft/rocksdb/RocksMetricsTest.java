package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.StoreMetrics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class RocksMetricsTest {
    @TempDir private Path directory;

    @Test
    void viewFollowsTheStoreFromOpenThroughReplacementToClose() throws IOException {
        StoreMetrics metrics;
        try (var machine = new ScriptedMachine(directory)) {
            metrics = machine.liveStoreMetrics();
            assertThat(metrics.sizeBytes()).isEmpty();

            machine.open();
            for (int i = 0; i < 500; i++) {
                machine.store(UUID.randomUUID().toString(), 0);
            }
            machine.sync();
            long filled = metrics.sizeBytes().orElseThrow();
            assertThat(filled).isGreaterThan(500 * 16);
            assertThat(metrics.pendingCompactionBytes()).hasValue(0);
            assertThat(metrics.isStalled()).hasValue(false);
            assertThat(metrics.stalledNanos()).hasValue(0);

            machine.clear();
            assertThat(metrics.sizeBytes().orElseThrow()).isLessThan(filled);
        }
        assertThat(metrics.sizeBytes()).isEmpty();
        assertThat(metrics.isStalled()).isEmpty();
    }

    /** Two full write buffers stop writes without delaying them first. */
    @Test
    void stallTimeIncludesStoppedWrites() throws IOException {
        RocksSettings settings =
                RocksSettings.defaults()
                        .withOption("write_buffer_size", "64K")
                        .withOption("level0_slowdown_writes_trigger", "1000")
                        .withOption("level0_stop_writes_trigger", "1000");
        try (var machine = new ScriptedMachine(directory, settings)) {
            machine.open();
            StoreMetrics metrics = machine.liveStoreMetrics();
            for (int i = 0; i < 500 && metrics.stalledNanos().orElseThrow() == 0; i++) {
                machine.run(tx -> tx.put(Payload.EMPTY, Payload.wrap(new byte[100_000])));
                machine.commit(List.of());
            }
            assertThat(metrics.stalledNanos().orElseThrow()).isPositive();
        }
    }

    @Test
    void storesWithOneBudgetReportOneCache() throws IOException {
        RocksMemory memory = RocksMemory.ofBytes(8 << 20);
        try (var first = new ScriptedMachine(directory.resolve("a"), memory);
                var second = new ScriptedMachine(directory.resolve("b"), memory);
                var other =
                        new ScriptedMachine(directory.resolve("c"), RocksMemory.ofBytes(8 << 20))) {
            first.open();
            first.store("row", 0);
            StoreMetrics.Cache cache = first.liveStoreMetrics().cache().orElseThrow();

            assertThat(cache.limitBytes()).isEqualTo(8 << 20);
            assertThat(cache.usedBytes()).isPositive();
            assertThat(second.liveStoreMetrics().cache()).hasValue(cache);
            assertThat(other.liveStoreMetrics().cache().orElseThrow()).isNotEqualTo(cache);
        }
    }

    @Test
    void probeDoesNotWaitForAClose() {
        var lock = new ReentrantReadWriteLock();
        CompletableFuture.runAsync(lock.writeLock()::lock, task -> new Thread(task).start()).join();
        RocksMetrics.Probe probe = db -> 1;

        assertThat(probe.tryRead(lock.readLock(), () -> fail("used a closing database"))).isEmpty();
    }

    @Test
    void readingIsSafeWhileDatabasesAreReplacedAndClosed() throws IOException {
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> scraper;
        try (var machine = ScriptedMachine.opened(directory)) {
            StoreMetrics metrics = machine.liveStoreMetrics();
            scraper =
                    CompletableFuture.runAsync(
                            () -> {
                                while (!done.get()) {
                                    assertThat(metrics.stalledNanos().orElse(0)).isZero();
                                    assertThat(metrics.sizeBytes().orElse(0)).isNotNegative();
                                }
                            });
            for (int i = 0; i < 5; i++) {
                machine.clear();
                machine.open();
            }
        } finally {
            done.set(true);
        }
        scraper.join();
    }
}
