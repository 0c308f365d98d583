package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.Frames.frame;
import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.FrameHandler;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.PreparedQuery;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Results stay within the host's memory budget, whichever receiver is slow. */
class ResultMemoryTest {
    private static final long BUDGET = 16 << 20;
    private static final Payload LARGE = Payload.of(256 << 10);
    private static final Payload SMALL = Payload.of(8);

    private final AtomicLong peakBytes = new AtomicLong();
    private final AtomicInteger captures = new AtomicInteger();
    private final CompletableFuture<Void> unblocked = new CompletableFuture<>();
    private final ExecutorService executor = Executors.newSingleThreadExecutor();
    private final List<Socket> sockets = new ArrayList<>();
    private volatile boolean prepares;
    private TestCluster cluster;

    /** Answers a command or query with as many bytes as it asks for. */
    private final class Sized implements StateMachine {
        private final MemoryBudget budget;

        Sized(MemoryBudget budget) {
            this.budget = budget;
        }

        @Override
        public Payload apply(Command command) {
            return command.payload().size() == Long.BYTES
                    ? query(command.payload())
                    : Payload.EMPTY;
        }

        @Override
        public Payload query(Payload size) {
            peakBytes.accumulateAndGet(budget.usedBytes(MemoryUse.RESULTS), Math::max);
            return Payload.wrap(new byte[(int) size.asLong()]);
        }

        @Override
        public PreparedQuery<Payload> prepareQuery(Payload size) {
            if (!prepares) {
                return null;
            }
            captures.incrementAndGet();
            return () -> {
                unblocked.join();
                return query(size);
            };
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    @BeforeEach
    void createCluster(@TempDir Path directory) {
        cluster = new TestCluster(directory);
        cluster.options.proposalTimeout(Duration.ofSeconds(30));
    }

    @AfterEach
    void close() throws IOException {
        unblocked.complete(null);
        for (Socket socket : sockets) {
            socket.close();
        }
        try {
            until(
                    () ->
                            cluster.hosts.values().stream()
                                    .allMatch(host -> used(host, MemoryUse.RESULTS) == 0));
        } finally {
            cluster.close();
            executor.shutdown();
        }
        assertThat(peakBytes.get()).isLessThan(BUDGET);
    }

    private static long used(RaftHost host, MemoryUse use) {
        return host.memory().usedBytes(use);
    }

    private RaftGroup start(UnaryOperator<RaftHost.Builder> setup, String... nodes)
            throws IOException {
        for (String node : nodes) {
            cluster.reserve(node);
        }
        for (String node : nodes) {
            RaftHost host = setup.apply(cluster.builder(node).memoryBytes(BUDGET)).start();
            cluster.hosts.put(node, host);
            host.open("g", new Sized(host.memory()));
        }
        Stream.of(nodes).forEach(node -> cluster.local(node).awaitReady().join());
        return cluster.local(nodes[0]);
    }

    private RaftGroup start() throws IOException {
        return start(builder -> builder, "a");
    }

    private static List<CompletableFuture<Integer>> burst(
            int count, Supplier<CompletableFuture<Payload>> call) {
        return Stream.generate(() -> call.get().thenApply(Payload::size)).limit(count).toList();
    }

    /** Makes calls for a client that never takes its results. */
    private static List<CompletableFuture<Integer>> unread(
            ResultAccount account, Supplier<CompletableFuture<Payload>> call) {
        return burst(
                200,
                () ->
                        account.watch(call.get())
                                .thenApply(
                                        result -> {
                                            account.charge(result.size());
                                            return result;
                                        }));
    }

    @Test
    void queriesStopForAClientThatIsOverItsShare() throws IOException {
        RaftGroup group = start();
        unblocked.complete(null);
        for (boolean concurrent : List.of(false, true)) {
            prepares = concurrent;
            try (ResultAccount slow = new ResultAccount(cluster.hosts.get("a").memory())) {
                assertThat(unread(slow, () -> slow.read(() -> group.read(LARGE))))
                        .filteredOn(call -> failure(call) instanceof Overloaded)
                        .hasSizeBetween(150, 199);
                assertThat(group.read(LARGE).join().size()).isEqualTo(LARGE.asLong());
            }
        }
    }

    @Test
    void commandsAreRefusedBeforeTheyAreAppendedWhileTheirResultsPileUp() throws IOException {
        RaftGroup group = start();
        burst(20, () -> group.propose(LARGE)).forEach(CompletableFuture::join);
        try (ResultAccount slow = new ResultAccount(cluster.hosts.get("a").memory())) {
            assertThat(unread(slow, () -> group.propose(LARGE)))
                    .allMatch(call -> !(failure(call) instanceof OutcomeUnknown))
                    .filteredOn(call -> failure(call) instanceof Overloaded)
                    .hasSizeBetween(150, 199);
            assertThat(failure(group.propose(LARGE))).isNull();
        }
    }

    @Test
    @Tag("slow")
    void unforeseenLargeResultsOfAStuckClientDoNotStopTheGroup() throws IOException {
        RaftGroup group = start();
        burst(2000, () -> group.propose(SMALL)).forEach(TestCluster::failure);
        try (ResultAccount slow = new ResultAccount(cluster.hosts.get("a").memory())) {
            unread(slow, () -> group.propose(LARGE)).forEach(TestCluster::failure);
            assertThat(slow.bytes()).isLessThan(BUDGET / 2);
            assertThat(failure(group.propose(SMALL))).isNull();
        }
    }

    @Test
    void resultsThatWaitForTheCallbackExecutorAreBounded() throws IOException {
        RaftGroup group = start(builder -> builder.callbacks(executor), "a");
        executor.execute(unblocked::join);
        var reads = burst(200, () -> group.read(LARGE, ReadLevel.LOCAL));
        until(
                () ->
                        used(cluster.hosts.get("a"), MemoryUse.RESULTS) > BUDGET / 4
                                && used(cluster.hosts.get("a"), MemoryUse.REQUESTS) == 0);
        unblocked.complete(null);
        assertThat(reads)
                .filteredOn(call -> failure(call) instanceof Overloaded)
                .hasSizeBetween(100, 199);
    }

    @Test
    void waitingConcurrentReadsAreCapturedOnce() throws IOException {
        RaftGroup group = start(builder -> builder.applyThreads(1), "a");
        prepares = true;
        var reads = burst(20, () -> group.read(SMALL));
        group.propose(SMALL).join();
        unblocked.complete(null);
        reads.forEach(CompletableFuture::join);
        assertThat(captures).hasValue(20);
    }

    @Test
    @Tag("slow")
    void largeResultsOfForwardedCommandsAreDelivered() throws IOException {
        cluster.options.electionTimeout(Duration.ofSeconds(1));
        NodeId leader = start(builder -> builder, "a", "b").awaitLeader().join();
        RaftGroup follower = cluster.local(leader.value().equals("a") ? "b" : "a");
        burst(20, () -> follower.propose(LARGE)).forEach(TestCluster::failure);
        assertThat(burst(400, () -> follower.propose(LARGE)))
                .allMatch(call -> failure(call) == null);
    }

    @Test
    @Tag("slow")
    void clientsThatDoNotReadGiveWayToOneThatDoes() throws IOException {
        start();
        String address = cluster.serve("a", ClientServer.builder());
        for (int i = 0; i < 20; i++) {
            connect(address);
        }
        // The kernel takes a socket's first responses, which frees their memory. The clients
        // therefore keep sending until the budget stays full and the server drops one of them.
        AtomicInteger ids = new AtomicInteger(1);
        Request read = new Request.Read("g", ReadLevel.LOCAL, Payload.of(1 << 20));
        until(() -> !sendOnEachSocket(frame(ids.incrementAndGet(), read)));
        GroupClient healthy = cluster.remote(seeded(address));
        assertThat(failure(healthy.propose(SMALL))).isNull();
        assertThat(burst(5, () -> healthy.read(LARGE))).allMatch(call -> failure(call) == null);
    }

    @Test
    void partlyReceivedFramesWaitForMemory() throws IOException {
        start();
        RaftHost host = cluster.hosts.get("a");
        String address = cluster.serve("a", ClientServer.builder());
        byte[] frame = frame(2, new Request.Propose("g", 1, Payload.wrap(new byte[1_000_000])));
        for (int i = 0; i < 40; i++) {
            connect(address).getOutputStream().write(frame, 0, 4096);
        }
        until(() -> used(host, MemoryUse.INCOMING) > BUDGET / 8);
        GroupClient healthy = cluster.remote(seeded(address));
        assertThat(failure(healthy.propose(SMALL))).isNull();
        assertThat(used(host, MemoryUse.INCOMING)).isLessThan(BUDGET / 2);

        var large = healthy.propose(Payload.wrap(new byte[1_000_000]));
        for (Socket socket : sockets) {
            socket.close();
        }
        assertThat(failure(large)).isNull();
        until(() -> used(host, MemoryUse.INCOMING) == 0);
    }

    /** Returns false if the server has closed one of the connections. */
    private boolean sendOnEachSocket(byte[] frame) {
        try {
            for (Socket socket : sockets) {
                socket.getOutputStream().write(frame);
            }
            return true;
        } catch (IOException closed) {
            return false;
        }
    }

    private Socket connect(String server) throws IOException {
        Address address = Address.parse(server);
        Socket socket = new Socket();
        sockets.add(socket);
        socket.setReceiveBufferSize(4096);
        socket.connect(new InetSocketAddress(address.host(), address.port()));
        socket.getOutputStream().write(frame(0, new Request.Hello(FrameHandler.MIN_VERSION, "")));
        socket.getOutputStream().write(frame(1, new Request.Describe("g")));
        return socket;
    }
}
