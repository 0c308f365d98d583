package dev.lockstep.raft.benchmarks.services;

import com.sun.management.GarbageCollectorMXBean;
import com.sun.management.GcInfo;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.management.NotificationEmitter;

/**
 * Tracks the peak of the live heap under the serial collector.
 *
 * <p>Only a full collection tells live objects from garbage, and frequent ones would distort the
 * other figures. So one is forced only if a young collection leaves clearly more than the peak so
 * far. The result is never too high. It can be too low by that margin plus the young generation.
 */
final class LiveHeap {
    private static final int MARGIN_PERCENT = 5;

    private final LongSupplier fullCollection;
    private volatile long peakBytes;

    /**
     * @param fullCollection collects all garbage, and returns the bytes that remain
     * @param peakBytes the peak that other processes have reached
     */
    LiveHeap(LongSupplier fullCollection, long peakBytes) {
        this.fullCollection = fullCollection;
        this.peakBytes = peakBytes;
    }

    /** Starts to track this JVM. */
    static LiveHeap track(long peakBytes) {
        GarbageCollectorMXBean young = collector("Copy");
        GarbageCollectorMXBean full = collector("MarkSweepCompact");
        LiveHeap heap =
                new LiveHeap(
                        () -> {
                            System.gc();
                            return remainingBytes(full.getLastGcInfo());
                        },
                        peakBytes);
        ((NotificationEmitter) young)
                .addNotificationListener(
                        (event, unused) -> {
                            // Notifications lag, and a later full collection makes one obsolete.
                            GcInfo last = young.getLastGcInfo();
                            GcInfo lastFull = full.getLastGcInfo();
                            if (lastFull == null || lastFull.getEndTime() < last.getEndTime()) {
                                heap.afterYoungCollection(remainingBytes(last));
                            }
                        },
                        null,
                        null);
        ((NotificationEmitter) full)
                .addNotificationListener(
                        (event, unused) ->
                                heap.afterFullCollection(remainingBytes(full.getLastGcInfo())),
                        null,
                        null);
        return heap;
    }

    long peakBytes() {
        return peakBytes;
    }

    /** Returns the bytes that are live now. */
    long measure() {
        long bytes = fullCollection.getAsLong();
        afterFullCollection(bytes);
        return bytes;
    }

    void afterYoungCollection(long remainingBytes) {
        if (remainingBytes * 100 > peakBytes * (100 + MARGIN_PERCENT)) {
            measure();
        }
    }

    private synchronized void afterFullCollection(long remainingBytes) {
        peakBytes = Math.max(peakBytes, remainingBytes);
    }

    private static GarbageCollectorMXBean collector(String name) {
        return ManagementFactory.getPlatformMXBeans(GarbageCollectorMXBean.class).stream()
                .filter(collector -> collector.getName().equals(name))
                .findAny()
                .orElseThrow();
    }

    private static long remainingBytes(GcInfo collection) {
        var pools = collection.getMemoryUsageAfterGc();
        return Stream.of("Eden Space", "Survivor Space", "Tenured Gen")
                .mapToLong(pool -> Objects.requireNonNull(pools.get(pool)).getUsed())
                .sum();
    }
}
