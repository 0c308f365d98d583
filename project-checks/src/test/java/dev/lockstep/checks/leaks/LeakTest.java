package dev.lockstep.checks.leaks;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.MemoryUse;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Repeats each {@link Kind}, and checks that nothing remains of the repetitions.
 *
 * <p>After many repetitions:
 *
 * <ul>
 *   <li>The budget's charges, other than caches, are no higher than before.
 *   <li>No class has gained objects in proportion to the repetitions. {@code Census} counts what is
 *       reachable from the hosts, clients and threads, so it finds timers too and needs no garbage
 *       collection. A failure names the holding fields.
 *   <li>Threads and open files have not piled up, and the calling threads keep no object of the
 *       library.
 * </ul>
 *
 * <p>A kind fails only if it leaves something in three rounds. These system properties change a
 * run:
 *
 * <ul>
 *   <li>{@code lockstep.leaks.count}: repetitions of a kind (default: 64)
 *   <li>{@code lockstep.leaks.heavy}: repetitions of a kind that starts threads or creates files
 *       (default: 6)
 *   <li>{@code lockstep.leaks.only}: a regular expression for the names of the kinds to run
 *       (default: all)
 * </ul>
 */
@Tag("slow")
class LeakTest {
    private static final int CHEAP_COUNT = Integer.getInteger("lockstep.leaks.count", 64);
    private static final int HEAVY_COUNT = Integer.getInteger("lockstep.leaks.heavy", 6);
    private static final int CALLERS = 8;
    private static final int MAX_TOLERANCE = 2000;

    /**
     * How long each round waits for background work. A leak shows in every round. A pool that grows
     * once, or a stalled thread, does not.
     */
    private static final int[] SETTLE_SECONDS = {2, 5, 30};

    /** Caches of a limited size, which no caller owns. */
    private static final Set<String> CACHES =
            Set.of(
                    "LogView.ring",
                    "EventBuffer.batches",
                    "EventBuffer.lastIndexByTopic",
                    "EvictedTopics.ranges",
                    "AppendedStreams.positions",
                    "ReplicaId.RECENT",
                    "MemoryRegionCache.queue",
                    "LocalPool.pooledHandles",
                    "LocalPool.batch");

    private static final AtomicInteger NAMES = new AtomicInteger();
    private static Deployment deployment;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        deployment = new Deployment(directory);
    }

    @AfterAll
    static void stop() {
        deployment.close();
    }

    static Stream<Kind> kinds() {
        String only = System.getProperty("lockstep.leaks.only", ".*");
        return Kinds.all().stream().filter(kind -> kind.name().matches(only));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void endingFreesEverything(Kind kind) throws Exception {
        repeat(kind, kind.heavy() ? 1 : CALLERS); // creates what the first use creates
        List<String> left = leftBy(kind, SETTLE_SECONDS[0]);
        for (int round = 1; round < SETTLE_SECONDS.length && !left.isEmpty(); round++) {
            left = leftBy(kind, SETTLE_SECONDS[round]);
        }
        assertThat(left).as("left by %s", kind).isEmpty();
    }

    /** Repeats a kind, and describes what remains once the background work has ended. */
    private static List<String> leftBy(Kind kind, int settleSeconds) throws Exception {
        int count = kind.heavy() ? HEAVY_COUNT : CHEAP_COUNT;
        Census before = census(kind);
        Map<String, Long> handles = threadsAndFiles();
        Map<String, Long> charges = charges();

        repeat(kind, count);

        // A leak leaves something of every repetition. Pools and queues vary by less.
        int tolerance = Math.min(count * 3 / 4, MAX_TOLERANCE);
        List<String> left = new ArrayList<>();
        long deadlineNanos = System.nanoTime() + Duration.ofSeconds(settleSeconds).toNanos();
        do {
            left.clear();
            growth(charges, charges(), 0)
                    .forEach((use, bytes) -> left.add(bytes + " bytes of " + use));
            growth(handles, threadsAndFiles(), CALLERS / 2)
                    .forEach((name, more) -> left.add(more + " " + name));
            Census after = census(kind);
            growth(before.counts(), after.counts(), tolerance)
                    .forEach(
                            (type, more) ->
                                    left.add(
                                            more
                                                    + " "
                                                    + type.getName()
                                                    + " < "
                                                    + after.pathTo(type, before::contains)
                                                    + "\n"));
        } while (!left.isEmpty() && System.nanoTime() - deadlineNanos < 0);
        return left;
    }

    /** Runs the cycles on pooled threads, which must not keep the library's class loader alive. */
    private static void repeat(Kind kind, int count) throws Exception {
        Set<Thread> callers = ConcurrentHashMap.newKeySet();
        AtomicInteger left = new AtomicInteger(count);
        Callable<Void> caller =
                () -> {
                    callers.add(Thread.currentThread());
                    while (left.getAndDecrement() > 0) {
                        kind.cycle().run(deployment, "name-" + NAMES.incrementAndGet());
                    }
                    return null;
                };
        ExecutorService pool = Executors.newFixedThreadPool(CALLERS);
        try {
            for (Future<Void> each :
                    pool.invokeAll(Collections.nCopies(kind.heavy() ? 1 : CALLERS, caller))) {
                each.get();
            }
            Census kept =
                    new Census(
                            callers,
                            Set.of(
                                    "Thread.target",
                                    "FieldHolder.task",
                                    "Thread.inheritedAccessControlContext",
                                    "Thread.parkBlocker"));
            assertThat(
                            kept.counts().keySet().stream()
                                    .filter(
                                            type ->
                                                    type.getName()
                                                            .matches(
                                                                    "(dev.lockstep.raft|io.netty|com.google).*"))
                                    .map(
                                            type ->
                                                    type.getName()
                                                            + " < "
                                                            + kept.pathTo(type, known -> false)))
                    .as("objects in the callers' thread-local variables")
                    .isEmpty();
        } finally {
            pool.shutdownNow();
        }
    }

    private static Census census(Kind kind) {
        List<Object> roots = new ArrayList<>(Thread.getAllStackTraces().keySet());
        roots.add(deployment);
        Set<String> skipped = new HashSet<>(CACHES);
        skipped.addAll(kind.keeps());
        return new Census(roots, skipped);
    }

    private static Map<String, Long> threadsAndFiles() {
        Map<String, Long> counts = new HashMap<>();
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            counts.merge(thread.getName().replaceAll("\\d+", "N"), 1L, Long::sum);
        }
        if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean os) {
            counts.put("open files", os.getOpenFileDescriptorCount());
        }
        return counts;
    }

    private static Map<String, Long> charges() {
        Map<String, Long> bytes = new HashMap<>();
        for (RaftHost host : List.of(deployment.first, deployment.second)) {
            for (MemoryUse use : MemoryUse.values()) {
                if (use != MemoryUse.CACHE && use != MemoryUse.EVENTS) {
                    bytes.put(host.identity().node() + " " + use, host.memory().usedBytes(use));
                }
            }
        }
        return bytes;
    }

    private static <K> Map<K, Long> growth(
            Map<K, ? extends Number> before, Map<K, ? extends Number> after, long tolerance) {
        Map<K, Long> grown = new HashMap<>();
        after.forEach(
                (key, value) -> {
                    long more =
                            value.longValue()
                                    - (before.containsKey(key) ? before.get(key).longValue() : 0);
                    if (more > tolerance) {
                        grown.put(key, more);
                    }
                });
        return grown;
    }
}
