package dev.lockstep.raft.benchmarks;

import static dev.lockstep.raft.benchmarks.GeneratedState.BLOCK_BYTES;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** A host process of {@link JoinBenchmark}. It responds to each command with one number. */
public final class JoinHost {
    static final String NEW_NODE = "n4";

    private static final int BLOCKS_IN_FLIGHT = 64;
    private static final int STEADY_COMMAND_BYTES = 4096;

    private final GeneratedState state = new GeneratedState();
    private final AtomicLong installed = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final RaftGroup group;
    private final CompletableFuture<?> voter;

    private JoinHost(String node, Path directory, String[] peers) throws IOException {
        RaftListener listener =
                new RaftListener() {
                    @Override
                    public void snapshotInstalled(GroupId id, LogPosition position) {
                        installed.incrementAndGet();
                    }
                };
        RaftHost host =
                RaftHost.builder()
                        .cluster("join")
                        .node(node)
                        .peers(peers)
                        .storage(FileStorage.in(directory))
                        .transport(NettyTransport.plaintext())
                        .listener(listener)
                        .start();
        group = node.equals(NEW_NODE) ? host.join("large", state) : host.open("large", state);
        voter = group.awaitVoter(NodeId.of(node));
    }

    /** Arguments: node id, directory, and the addresses of all hosts. */
    public static void main(String[] arguments) throws Exception {
        String[] peers = List.of(arguments).subList(2, arguments.length).toArray(String[]::new);
        RequestLoop.serveLines(
                () -> {
                    JoinHost host = new JoinHost(arguments[0], Path.of(arguments[1]), peers);
                    return line -> host.run(line.split(" ", -1));
                });
    }

    private long run(String[] command) {
        requireHealthy();
        return switch (command[0]) {
            case "leads" -> {
                group.awaitLeader().join();
                yield group.status().role() == Role.LEADER ? 1 : 0;
            }
            case "grow" -> grow(Long.parseLong(command[1]));
            case "write" -> writeSteadily(Long.parseLong(command[1]));
            case "votes" -> voter.isDone() ? 1 : 0;
            case "term" -> group.status().term();
            case "applied" -> group.status().applied();
            case "installed" -> installed.get();
            case "failed" -> failed.get();
            case "command-bytes" -> state.commandBytes.get();
            case "snapshot-bytes" -> state.snapshotBytes.get();
            case "last-snapshot-bytes" -> state.lastSnapshotBytes;
            case "heap" -> liveHeapBytes();
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    /** Grows the state, and writes on until an automatic snapshot holds at least 99% of it. */
    private long grow(long bytes) {
        long covered = bytes / 100 * 99;
        writeUntil(true, () -> state.blocks.get() * BLOCK_BYTES >= bytes);
        writeUntil(false, () -> state.lastSnapshotBytes >= covered);
        while (group.status().snapshot() < state.lastSnapshotIndex) {
            requireHealthy();
            LockSupport.parkNanos(10_000_000);
        }
        return state.blocks.get() * BLOCK_BYTES;
    }

    private void writeUntil(boolean grows, BooleanSupplier done) {
        byte[] block = new byte[BLOCK_BYTES];
        block[0] = (byte) (grows ? 1 : 0);
        Semaphore window = new Semaphore(BLOCKS_IN_FLIGHT);
        while (!done.getAsBoolean()) {
            requireHealthy();
            window.acquireUninterruptibly();
            propose(Payload.copyOf(block), window::release);
        }
        window.acquireUninterruptibly(BLOCKS_IN_FLIGHT);
    }

    /** Starts an open loop of writes, and returns the number that have failed before. */
    private long writeSteadily(long bytesPerSecond) {
        long before = failed.get();
        long gapNanos = STEADY_COMMAND_BYTES * 1_000_000_000L / bytesPerSecond;
        new Thread(
                        () -> {
                            for (long due = System.nanoTime(); ; due += gapNanos) {
                                LockSupport.parkNanos(due - System.nanoTime());
                                propose(Payload.wrap(new byte[STEADY_COMMAND_BYTES]), () -> {});
                            }
                        },
                        "writer")
                .start();
        return before;
    }

    private void propose(Payload command, Runnable then) {
        CompletableFuture<?> unused =
                group.propose(command)
                        .whenComplete(
                                (result, cause) -> {
                                    failed.addAndGet(cause == null ? 0 : 1);
                                    then.run();
                                });
    }

    private void requireHealthy() {
        var status = group.status();
        if (status.role() == Role.HALTED || status.diskFull() != null) {
            throw new IllegalStateException(status.toString());
        }
    }

    static long liveHeapBytes() {
        System.gc();
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
    }
}
