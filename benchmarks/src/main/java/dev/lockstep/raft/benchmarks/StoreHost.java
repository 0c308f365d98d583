package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.rocksdb.NativeLibraryLoader;

/** A host process of {@link StoreBenchmark}. It responds to each command with one number. */
public final class StoreHost {
    static final String STORE = "store";

    private static final int VERIFY_EVERY = 8;
    private static final int WRITE_GAP_MILLIS = 10;
    private static final int SMALL_SEGMENT_BYTES = 4 << 20;

    private final RaftGroup group;
    private final CompletableFuture<Long> ready;

    private StoreHost(String node, Path directory, String peers, int port) throws IOException {
        var listen =
                NettyOptions.defaults()
                        .with()
                        .bindAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                        .build();
        // A short log makes every receiver need the store, and keeps the log out of the disk
        // figures.
        RaftHost host =
                RaftHost.builder()
                        .cluster("store")
                        .node(node)
                        .peers(peers)
                        .storage(
                                FileStorage.in(directory.resolve("raft"))
                                        .withSegmentBytes(SMALL_SEGMENT_BYTES))
                        .options(RaftOptions.defaults().with().keptLogBytes(0).build())
                        .transport(NettyTransport.plaintext(listen))
                        .start();
        // A killed process leaves its unpacked native library behind.
        Path libraries = Files.createDirectories(directory.resolveSibling(node + "-native"));
        NativeLibraryLoader.getInstance().loadLibrary(libraries.toString());
        var machine = new GeneratedStore(directory.resolve(STORE));
        group = host.open("large", List.of(NodeId.of(StoreCluster.SENDER)), machine);
        ready = group.awaitReady();
    }

    /** Arguments: node id, directory, the addresses of all hosts, and the port to listen on. */
    public static void main(String[] arguments) throws Exception {
        int port = Integer.parseInt(arguments[3]);
        RequestLoop.serveLines(
                () -> {
                    StoreHost host =
                            new StoreHost(arguments[0], Path.of(arguments[1]), arguments[2], port);
                    return line -> host.run(line.split(" ", -1));
                });
    }

    private long run(String[] command) throws IOException, InterruptedException {
        GroupStatus status = group.status();
        if (status.role() == Role.HALTED || status.diskFull() != null) {
            throw new IllegalStateException(status.toString());
        }
        return switch (command[0]) {
            case "add" -> change(MembershipChange.builder().addLearner(command[1]));
            case "remove" -> change(MembershipChange.builder().remove(command[1]));
            case "fill" -> fill(Integer.parseInt(command[1]));
            case "verify" -> verify(Integer.parseInt(command[1]));
            case "write" -> writeSteadily();
            case "snapshot" -> group.snapshot().join();
            case "compact" -> compact();
            case "ready" -> ready.isDone() ? 1 : 0;
            case "applied" -> status.applied();
            case "heap" -> JoinHost.liveHeapBytes();
            case "peak-resident" -> ResidentMemory.peakBytes();
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    private long change(MembershipChange.Builder change) {
        ready.join();
        group.changeMembers(change.build()).join();
        return group.status().commit();
    }

    private long fill(int mib) {
        ready.join();
        for (int block = 0; block < mib; block++) {
            group.propose(Payload.of(block)).join();
        }
        return group.status().commit();
    }

    private long verify(int mib) {
        group.read(Payload.of(0)).join();
        return LongStream.iterate(0, block -> block < mib, block -> block + VERIFY_EVERY)
                .map(block -> group.read(Payload.of(block), new ReadLevel.Local()).join().asLong())
                .sum();
    }

    /** Discards the log that a killed member needs, once the leader has stopped retaining it. */
    private long compact() throws InterruptedException {
        for (int i = 0; i < 3; i++) {
            Thread.sleep(RaftOptions.defaults().electionTimeout().toMillis());
            group.propose(Payload.EMPTY).join();
            group.snapshot().join();
        }
        return group.status().snapshot();
    }

    private long writeSteadily() {
        long index = ready.join();
        var unused =
                Executors.newSingleThreadScheduledExecutor()
                        .scheduleAtFixedRate(
                                () -> {
                                    var unusedResult = group.propose(Payload.EMPTY);
                                },
                                0,
                                WRITE_GAP_MILLIS,
                                TimeUnit.MILLISECONDS);
        return index;
    }
}
