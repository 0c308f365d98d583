package dev.lockstep.raft.harness.memory;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.harness.memory.HeapPlan.Slow;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.LoggerFactory;

/**
 * The program of one host. It executes a {@link Step} per input line, and prints {@link #DONE}
 * after each. It exits if a replica halts or its input ends.
 */
final class SmallHeapHost implements RaftListener {
    static final String DONE = "step done";
    static final String TOKEN = "test";

    enum Step {
        /** Waits until a write has succeeded in every group. */
        WRITE,
        SLOW_DOWN,
        FLOOD,
        /** Requests a snapshot of every group at once, and does not wait for them. */
        SNAPSHOT,
        /** Ends the flood and the slowness. */
        RECOVER
    }

    private final HeapPlan plan;
    private final RaftHost host;
    private final List<RaftGroup> groups = new ArrayList<>();
    private final GreedyClient client;
    private final AtomicInteger installedSnapshots = new AtomicInteger();
    private final Executor retries = Executors.newSingleThreadExecutor();
    private final AtomicReference<String> lastRetry = new AtomicReference<>();
    private volatile boolean slow;

    /** Takes the seed, the node, its directory, the peers and the address for clients. */
    public static void main(String[] args) {
        try {
            HeapPlan plan = HeapPlan.of(Long.parseLong(args[0]));
            new SmallHeapHost(plan, args[1], Path.of(args[2]), args[3]).serve(args[4]);
        } catch (Throwable e) {
            LoggerFactory.getLogger(SmallHeapHost.class).error("the host failed", e);
        }
        Runtime.getRuntime().halt(1);
    }

    private SmallHeapHost(HeapPlan plan, String node, Path directory, String peers)
            throws IOException {
        this.plan = plan;
        RaftOptions defaults = RaftOptions.defaults();
        host =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(peers.split(",", -1))
                        .storage(SlowDisk.around(FileStorage.in(directory), () -> is(Slow.DISK)))
                        .transport(NettyTransport.plaintext())
                        .options(
                                plan.compacts()
                                        ? defaults.with().keptLogBytes(0).build()
                                        : defaults)
                        .listener(this)
                        .start();
        // Each command has its own array, so that a retained command costs its size.
        client =
                new GreedyClient(
                        plan,
                        node,
                        groups,
                        () -> Payload.wrap(new byte[plan.commandBytes()]),
                        Integer.MAX_VALUE);
    }

    private boolean is(Slow component) {
        return slow && plan.slow() == component;
    }

    private void serve(String clientAddress) throws IOException {
        Future<?> unused =
                Executors.newSingleThreadScheduledExecutor()
                        .scheduleWithFixedDelay(this::printUse, 0, 500, TimeUnit.MILLISECONDS);
        for (int i = 0; i < plan.groups(); i++) {
            SizedMachine machine = new SizedMachine(plan, () -> is(Slow.STATE_MACHINE));
            groups.add(host.open(HeapPlan.groupName(i), machine));
        }
        ClientServer.builder()
                .listen(clientAddress)
                .authorizer((caller, group, operation) -> caller.hasToken(TOKEN))
                .start(host);
        BufferedReader in =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = in.readLine()) != null; ) {
            switch (Step.valueOf(line)) {
                case WRITE -> writeToEveryGroup();
                case SLOW_DOWN -> slow = true;
                case FLOOD -> client.start();
                case SNAPSHOT -> groups.forEach(SmallHeapHost::requestSnapshot);
                case RECOVER -> {
                    client.stop();
                    slow = false;
                }
            }
            printUse();
            System.out.println(DONE);
        }
    }

    private static void requestSnapshot(RaftGroup group) {
        CompletableFuture<Long> unused = group.snapshot();
    }

    private void writeToEveryGroup() {
        groups.stream().map(this::write).toList().forEach(CompletableFuture::join);
    }

    /** Also reads locally after the write, which shows that this replica has caught up. */
    private CompletableFuture<Payload> write(RaftGroup group) {
        return group.propose(Payload.EMPTY)
                .thenCompose(written -> group.read(Payload.EMPTY))
                .exceptionallyCompose(error -> retryWrite(group, error));
    }

    private CompletableFuture<Payload> retryWrite(RaftGroup group, Throwable error) {
        lastRetry.set(group.status() + ": " + error);
        long backoffNanos =
                RaftException.in(error) instanceof Overloaded overloaded
                        ? overloaded.retryAfter().toNanos()
                        : 0;
        return group.awaitLeader()
                .thenComposeAsync(
                        leader -> write(group),
                        CompletableFuture.delayedExecutor(
                                backoffNanos, TimeUnit.NANOSECONDS, retries));
    }

    private void printUse() {
        String retry = lastRetry.getAndSet(null);
        if (retry != null) {
            System.out.println("retrying " + retry);
        }
        Runtime jvm = Runtime.getRuntime();
        StringBuilder line = new StringBuilder(LocalTime.now(ZoneId.systemDefault()).toString());
        line.append(" KiB: heap ").append((jvm.totalMemory() - jvm.freeMemory()) >> 10);
        for (MemoryUse use : MemoryUse.values()) {
            line.append(' ').append(use).append(' ').append(host.memory().usedBytes(use) >> 10);
        }
        System.out.println(line + "; " + installedSnapshots + " snapshots installed; " + client);
    }

    @Override
    public void snapshotInstalled(GroupId group, LogPosition position) {
        installedSnapshots.incrementAndGet();
    }

    @Override
    public void halted(GroupId group, Fault fault) {
        System.out.println(group + " halted: " + fault);
        Runtime.getRuntime().halt(2);
    }
}
