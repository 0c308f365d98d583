package dev.lockstep.raft.benchmarks;

import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import dev.lockstep.raft.benchmarks.process.FreePorts;
import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.awaitility.core.ConditionFactory;

/** Measures the memory use of three hosts, with file storage and Netty, in a JVM of its own. */
final class FootprintProbe implements RaftListener {
    private static final int HOSTS = 3;
    private static final int COMMAND_BYTES = 128;
    private static final int IN_FLIGHT = 1_000;
    private static final int WRITES_PER_WINDOW = 50_000;
    private static final int MAX_WINDOWS = 30;
    private static final int BATCH = 100;
    private static final int IDLE_GROUPS = 500;

    private final List<RaftHost> hosts = new ArrayList<>();
    private final AtomicInteger quiescentReplicas = new AtomicInteger();
    private int groups;

    /** Arguments: a directory and the limit. Responds to {@code write} or {@code idle} in bytes. */
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        FootprintProbe probe = new FootprintProbe();
        RequestLoop.Handler<String> handler =
                measure ->
                        measure.equals("write")
                                ? probe.bytesPerWrite(directory, Long.parseLong(arguments[1]))
                                : probe.bytesPerIdleReplica(directory);
        RequestLoop.serveLines(() -> handler);
    }

    /**
     * Returns the lowest value of several windows. Uncompiled code and small batches only add
     * allocation, so the first window within the limit settles the result. The windows are counted
     * in writes, so that a slow machine compiles as much as a fast one.
     */
    private long bytesPerWrite(Path directory, long limit) throws IOException {
        start(directory, RaftOptions.defaults());
        List<RaftGroup> replicas = open();
        Payload command = Payload.wrap(new byte[COMMAND_BYTES]);
        Semaphore completed = new Semaphore(0);
        AtomicInteger failures = new AtomicInteger();
        BiConsumer<Payload, Throwable> onDone =
                (response, error) -> {
                    failures.addAndGet(error == null ? 0 : 1);
                    completed.release();
                };
        long lowest = Long.MAX_VALUE;
        for (int window = 0; window < MAX_WINDOWS && lowest > limit; window++) {
            RaftGroup leader = patiently().until(() -> leader(replicas), Objects::nonNull);
            failures.set(0);
            long before = allocatedBytes();
            for (int sent = 0; sent < WRITES_PER_WINDOW; sent += IN_FLIGHT) {
                for (int i = 0; i < IN_FLIGHT; i++) {
                    var unused = leader.propose(command).whenComplete(onDone);
                }
                completed.acquireUninterruptibly(IN_FLIGHT);
            }
            long bytes = allocatedBytes() - before;
            if (failures.get() == 0 && bytes > 0) {
                lowest = Math.min(lowest, bytes / WRITES_PER_WINDOW);
            }
        }
        return lowest;
    }

    private long bytesPerIdleReplica(Path directory) throws IOException {
        start(directory, RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build());
        // The first groups also pay for classes, connections and the hosts' buffers.
        long before = heapAfterAdding(BATCH);
        return (heapAfterAdding(IDLE_GROUPS) - before) / IDLE_GROUPS / HOSTS;
    }

    /** Opens groups, writes at their leaders, and returns the live heap when all are quiescent. */
    private long heapAfterAdding(int count) {
        for (int opened = 0; opened < count; opened += BATCH) {
            List<List<RaftGroup>> unwritten = new ArrayList<>();
            for (int i = 0; i < BATCH; i++) {
                unwritten.add(open());
            }
            patiently().until(() -> writeToEach(unwritten));
        }
        patiently().until(() -> quiescentReplicas.get() == groups * HOSTS);
        System.gc();
        System.gc();
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .map(pool -> pool.getCollectionUsage())
                .filter(Objects::nonNull)
                .mapToLong(usage -> usage.getUsed())
                .sum();
    }

    /** Removes the groups whose write succeeds, and returns whether none remains. */
    private static boolean writeToEach(List<List<RaftGroup>> unwritten) {
        List<CompletableFuture<Boolean>> failed =
                unwritten.stream()
                        .map(
                                replicas ->
                                        patiently().until(() -> leader(replicas), Objects::nonNull))
                        .map(leader -> leader.propose(Payload.wrap(new byte[COMMAND_BYTES])))
                        .map(write -> write.handle((response, error) -> error != null))
                        .toList();
        for (int i = failed.size() - 1; i >= 0; i--) {
            if (!failed.get(i).join()) {
                unwritten.remove(i);
            }
        }
        return unwritten.isEmpty();
    }

    private void start(Path directory, RaftOptions options) throws IOException {
        String[] peers = FreePorts.peers(HOSTS).toArray(String[]::new);
        for (int i = 1; i <= HOSTS; i++) {
            hosts.add(
                    RaftHost.builder()
                            .cluster("footprint")
                            .node("n" + i)
                            .peers(peers)
                            .options(options)
                            .storage(FileStorage.in(directory.resolve("n" + i)))
                            .transport(NettyTransport.plaintext())
                            .listener(this)
                            .start());
        }
    }

    private List<RaftGroup> open() {
        String name = "g" + groups++;
        return hosts.stream().map(host -> host.open(name, new NoOpStateMachine())).toList();
    }

    private static RaftGroup leader(List<RaftGroup> replicas) {
        return replicas.stream()
                .filter(replica -> replica.status().role() == Role.LEADER)
                .findFirst()
                .orElse(null);
    }

    private static long allocatedBytes() {
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        return Arrays.stream(threads.getThreadAllocatedBytes(threads.getAllThreadIds())).sum();
    }

    private static ConditionFactory patiently() {
        return await().pollInSameThread().pollDelay(Duration.ZERO).atMost(Duration.ofMinutes(2));
    }

    @Override
    public void sleeps(GroupId group, boolean now) {
        quiescentReplicas.addAndGet(now ? 1 : -1);
    }
}
