package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.Frames.send;
import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.FrameHandler;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.ReadLevel;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class GracefulCloseTest {
    private static final Payload X = Payload.of("x");

    private final AtomicLong succeeded = new AtomicLong();
    private final Queue<RaftException> unknown = new ConcurrentLinkedQueue<>();
    private volatile boolean writing = true;
    private TestCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) {
        cluster = new TestCluster(directory);
    }

    @AfterEach
    void close() throws IOException {
        writing = false;
        cluster.close();
    }

    @Test
    void requestThatNeverReachedTheClosingServerIsSentToAnother() throws Exception {
        cluster.start("n1");
        String first = cluster.serve("n1");
        ClientServer closing = cluster.servers.get("n1");
        GroupClient group = cluster.remote(seeded(first));
        group.propose(X).get();
        cluster.links.get("n1").dropsRequests = true;
        CompletableFuture<Payload> lost = group.propose(X);
        cluster.serveOnAnotherPort("n1");

        closing.close();

        assertThat(lost.get().asLong()).isEqualTo(2);
    }

    @Test
    void clientThatStaysConnectedIsRejectedAfterTheFinalFailure() throws Exception {
        cluster.start("n1");
        Address address = Address.parse(cluster.serve("n1", ClientServer.builder()));
        try (Socket socket = new Socket(address.host(), address.port())) {
            send(socket, 0, new Request.Hello(FrameHandler.MIN_VERSION, ""));
            receiveUntil(socket, Response.Done.class);
            var closed = CompletableFuture.runAsync(cluster.servers.get("n1")::close);
            receiveUntil(socket, Response.Failure.class);

            send(socket, 1, new Request.Propose("g", 1, X));

            assertThat(receiveUntil(socket, Response.Failure.class).isRetryable()).isTrue();
            closed.get();
        }
        assertThat(cluster.local("n1").read(Payload.EMPTY).get().asLong()).isZero();
    }

    @Test
    void closingServerNamesNoMembersToAClientThatLostItsRights() throws Exception {
        cluster.start("n1");
        AtomicBoolean allowed = new AtomicBoolean(true);
        var builder = ClientServer.builder().authorizer((client, group, op) -> allowed.get());
        Address address = Address.parse(cluster.serve("n1", builder));
        try (Socket socket = new Socket(address.host(), address.port())) {
            send(socket, 0, new Request.Hello(FrameHandler.MIN_VERSION, ""));
            send(socket, 1, new Request.Describe("g", null));
            receiveUntil(socket, Response.View.class);
            allowed.set(false);
            var closed = CompletableFuture.runAsync(cluster.servers.get("n1")::close);

            Response next = receiveUntil(socket, Response.class);
            while (next instanceof Response.Done) {
                next = receiveUntil(socket, Response.class);
            }
            assertThat(next).isInstanceOf(Response.Failure.class);
            socket.shutdownOutput();
            closed.get();
        }
    }

    private static <T> T receiveUntil(Socket socket, Class<T> type) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        while (true) {
            byte[] frame = in.readNBytes(Integer.BYTES + in.readInt());
            Response response =
                    Response.read(
                            Unpooled.wrappedBuffer(frame).skipBytes(Integer.BYTES + Long.BYTES));
            if (type.isInstance(response)) {
                return type.cast(response);
            }
        }
    }

    @Test
    @Tag("slow")
    void closeWithoutAQuorumEndsAndReportsAnAcceptedWriteAsUnknown() throws Exception {
        cluster.start("n1", "n2");
        String leader = cluster.local("n1").awaitLeader().get().value();
        GroupClient group = cluster.remote(seeded(cluster.serve(leader)));
        group.propose(X).get();
        cluster.partitioned.add(leader);
        CompletableFuture<Payload> accepted = group.propose(X);
        group.read(Payload.EMPTY, ReadLevel.LOCAL).get();

        cluster.servers.get(leader).close();

        assertThat(failure(accepted)).isInstanceOf(OutcomeUnknown.class);
        cluster.partitioned.clear();
    }

    @Test
    @Tag("slow")
    void rollingRestartUnderLoadHasNoUnknownOutcomeAndNoDuplicate() throws Exception {
        List<String> nodes = List.of("n1", "n2", "n3");
        cluster.start("n1", "n2", "n3");
        List<String> seeds = new ArrayList<>();
        for (String node : nodes) {
            seeds.add(cluster.serve(node, ClientServer.builder()));
        }
        GroupClient group = cluster.remote(seeded(seeds.toArray(String[]::new)));
        RaftSession session = group.openSession().get();
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            writers.add(keepWriting(() -> group.propose(X)));
            writers.add(keepWriting(() -> session.propose(X)));
        }

        for (int round = 0; round < nodes.size(); round++) {
            awaitProgress();
            String leader = cluster.local("n1").awaitLeader().get().value();
            cluster.servers.get(leader).close();
            cluster.hosts.get(leader).close();
            awaitProgress();
            cluster.host(leader).open("g", new TestCluster.Counter()).awaitReady().get();
            cluster.serve(leader, ClientServer.builder());
        }
        writing = false;
        writers.forEach(CompletableFuture::join);

        assertThat(unknown).isEmpty();
        assertThat(group.read(Payload.EMPTY).get().asLong()).isEqualTo(succeeded.get());
    }

    private void awaitProgress() {
        long before = succeeded.get();
        until(() -> succeeded.get() > before + 200);
    }

    private CompletableFuture<Void> keepWriting(Supplier<CompletableFuture<Payload>> write) {
        return CompletableFuture.runAsync(
                () -> {
                    while (writing) {
                        RaftException failure = failure(write.get());
                        if (failure == null) {
                            succeeded.incrementAndGet();
                        } else if (failure.mayHaveTakenEffect()) {
                            unknown.add(failure);
                        }
                    }
                },
                task -> new Thread(task).start());
    }
}
