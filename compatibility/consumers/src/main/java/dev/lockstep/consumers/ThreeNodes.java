package dev.lockstep.consumers;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Three hosts with real files and sockets, and the scenario that every environment must pass. */
final class ThreeNodes implements AutoCloseable {
    private static final int COMMANDS_IN_FLIGHT = 64;
    private static final int COMMAND_BYTES = 100_000;

    private final List<RaftHost> hosts = new ArrayList<>();
    private final List<RaftGroup> replicas = new ArrayList<>();
    private long expectedSum;

    /** Starts the hosts, each with the metrics that the function returns for its node name. */
    void start(Function<String, RaftMetrics> metrics) throws IOException {
        Path data = Files.createTempDirectory(Path.of("target"), "data");
        String[] peers = freePeers();
        for (String node : List.of("n1", "n2", "n3")) {
            RaftHost host =
                    RaftHost.builder()
                            .cluster("consumer")
                            .node(node)
                            .peers(peers)
                            .storage(FileStorage.in(data.resolve(node)))
                            .transport(NettyTransport.plaintext())
                            .metrics(metrics.apply(node))
                            .start();
            hosts.add(host);
            replicas.add(host.open("sum", new ByteSum()));
        }
    }

    /**
     * Writes, reads on each node, takes snapshots, stops the leader, then writes and reads again.
     */
    void runScenario() throws Exception {
        writeAndRead();
        for (RaftGroup replica : replicas) {
            long index = await(replica.snapshot());
            assert index >= COMMANDS_IN_FLIGHT : "the snapshot ends at index " + index;
        }
        int leader = awaitLeader();
        replicas.remove(leader);
        hosts.remove(leader).close();
        writeAndRead();
    }

    /** Returns a node that the scenario has not stopped. */
    String runningNode() {
        return hosts.get(0).identity().node().value();
    }

    private void writeAndRead() throws Exception {
        RaftGroup leader = replicas.get(awaitLeader());
        List<CompletableFuture<Payload>> writes = new ArrayList<>();
        for (int value = 1; value <= COMMANDS_IN_FLIGHT; value++) {
            byte[] command = new byte[COMMAND_BYTES];
            Arrays.fill(command, (byte) value);
            writes.add(leader.propose(Payload.copyOf(command)));
            expectedSum += (long) value * COMMAND_BYTES;
        }
        for (CompletableFuture<Payload> write : writes) {
            await(write);
        }
        for (RaftGroup replica : replicas) {
            long sum = await(replica.read(Payload.EMPTY)).asLong();
            assert sum == expectedSum : "read " + sum + " instead of " + expectedSum;
        }
    }

    /** Returns the leader's position in the lists. A linearizable read waits for a live leader. */
    private int awaitLeader() throws Exception {
        while (true) {
            for (int i = 0; i < replicas.size(); i++) {
                RaftGroup replica = replicas.get(i);
                await(replica.awaitLeader());
                await(replica.read(Payload.EMPTY));
                if (replica.status().role() == Role.LEADER) {
                    return i;
                }
            }
        }
    }

    private static <T> T await(CompletableFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    /** Chooses ports below the ephemeral range, which no outgoing connection can take. */
    static String[] freePeers() {
        int[] ports =
                ThreadLocalRandom.current()
                        .ints(10_000, 20_000)
                        .distinct()
                        .filter(ThreeNodes::isFree)
                        .limit(3)
                        .toArray();
        return new String[] {
            "n1=127.0.0.1:" + ports[0], "n2=127.0.0.1:" + ports[1], "n3=127.0.0.1:" + ports[2]
        };
    }

    private static boolean isFree(int port) {
        try (var probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return probe.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        for (RaftHost host : hosts) {
            host.close();
        }
    }
}
