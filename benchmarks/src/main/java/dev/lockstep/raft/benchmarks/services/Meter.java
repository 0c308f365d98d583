package dev.lockstep.raft.benchmarks.services;

import dev.lockstep.raft.benchmarks.ResidentMemory;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Measures what this process uses from the meter's creation on. It needs Linux. */
final class Meter {
    static final List<String> JVM_FLAGS =
            List.of(
                    "-Xms128m",
                    "-Xmx128m",
                    "-Xmn10m",
                    "-XX:+AlwaysPreTouch",
                    "-XX:+UseSerialGC",
                    // By default, a full collection may leave some garbage in place.
                    "-XX:MarkSweepDeadRatio=0",
                    // These processes are so short-lived that C2 would dominate their CPU time.
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+ExitOnOutOfMemoryError",
                    "-XX:+DisplayVMOutputToStderr",
                    // Makes Netty allocate through the JDK, which counts the bytes.
                    "-Dio.netty.maxDirectMemory=0");

    private static final int SAMPLE_MILLIS = 20;
    private static final AtomicLong TIMER_CPU_NANOS = new AtomicLong();

    private final LiveHeap heap;
    private final FileWrites writes = new FileWrites(FileWrites.THIS_PROCESS);
    private final AtomicLong directBytes = new AtomicLong();

    /** By thread ID, so that a thread still counts after it has ended. */
    private final Map<Long, Long> applyCpuNanos = new HashMap<>();

    private final Usage start;

    Meter(long knownPeakHeapBytes) throws IOException {
        heap = LiveHeap.track(knownPeakHeapBytes);
        BufferPoolMXBean direct =
                ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                        .filter(pool -> pool.getName().equals("direct"))
                        .findAny()
                        .orElseThrow();
        var unused =
                Executors.newSingleThreadScheduledExecutor()
                        .scheduleWithFixedDelay(
                                () ->
                                        directBytes.accumulateAndGet(
                                                direct.getMemoryUsed(), Math::max),
                                0,
                                SAMPLE_MILLIS,
                                TimeUnit.MILLISECONDS);
        // Resets the peak of the resident memory.
        Files.writeString(Path.of("/proc/self/clear_refs"), "5");
        start = total();
    }

    /** Runs a state machine's search for its next timer, and counts the CPU time. */
    static <T> T timerLookup(Supplier<T> lookup) {
        var threads = ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadCpuTime();
        T next = lookup.get();
        TIMER_CPU_NANOS.addAndGet(threads.getCurrentThreadCpuTime() - before);
        return next;
    }

    long liveHeapBytes() {
        return heap.measure();
    }

    Usage usage() throws IOException {
        return total().since(start);
    }

    private Usage total() throws IOException {
        var threads = ManagementFactory.getThreadMXBean();
        for (var thread : threads.getThreadInfo(threads.getAllThreadIds())) {
            if (thread != null && thread.getThreadName().contains("apply")) {
                applyCpuNanos.merge(
                        thread.getThreadId(),
                        Math.max(0, threads.getThreadCpuTime(thread.getThreadId())),
                        Math::max);
            }
        }
        return new Usage(
                writes.bytes(),
                ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos(),
                applyCpuNanos.values().stream().mapToLong(Long::longValue).sum(),
                TIMER_CPU_NANOS.get(),
                heap.peakBytes(),
                directBytes.get(),
                ResidentMemory.peakBytes());
    }
}
