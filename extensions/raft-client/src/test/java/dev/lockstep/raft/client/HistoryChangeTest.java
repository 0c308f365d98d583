package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.HistoryChanged;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.spi.ReadLevel;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client outlives its cluster, which is created again with the same name and address. */
@Tag("slow")
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HistoryChangeTest {
    private static final Payload X = Payload.of("x");

    @TempDir Path directory;
    private TestCluster cluster;
    private String address;
    private RaftClient client;
    private GroupClient remote;

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(directory.resolve("former"));
        cluster.start("a");
        address = cluster.serve("a", ClientServer.builder());
        client = seeded(address).build();
        remote = client.group("g");
        for (int i = 0; i < 5; i++) {
            remote.propose(X).join();
        }
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        cluster.close();
    }

    private void recreate(int commands) throws IOException {
        cluster.close();
        create(commands);
    }

    private void create(int commands) throws IOException {
        cluster = new TestCluster(directory.resolve("new"));
        cluster.start("a");
        for (int i = 0; i < commands; i++) {
            cluster.local("a").propose(X).join();
        }
        cluster.servers.put(
                "a", ClientServer.builder().listen(address).start(cluster.hosts.get("a")));
    }

    private void awaitNewHistory() {
        until(() -> remote.history().equals(cluster.local("a").history()));
    }

    /** A client without pending calls stops probing if a closing host has answered its probe. */
    private void readNewHistory() {
        until(() -> failure(remote.read(Payload.EMPTY)) == null);
        awaitNewHistory();
    }

    @Test
    void hostRunsRequestsOnlyInTheExpectedHistory() throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(Address.parse(address).resolve());
            assertThat(receive(socket)).isInstanceOf(Response.Welcome.class);
            exchange(socket, 0, new Request.Hello(2, ""));
            exchange(socket, 1, new Request.Describe("g", new UUID(1, 2)));
            Response rejected = exchange(socket, 2, new Request.Propose("g", 1, X));
            exchange(socket, 3, new Request.Describe("g", remote.history().orElseThrow()));
            Response accepted = exchange(socket, 4, new Request.Propose("g", 2, X));

            assertThat(rejected).isInstanceOf(Response.Failure.class);
            assertThat(((Response.Result) accepted).value().answer().asLong()).isEqualTo(6);
        }
    }

    private static Response exchange(Socket socket, long id, Request request) throws IOException {
        Frames.send(socket, id, request);
        Response response = receive(socket);
        while (id != 0 && response instanceof Response.Done) {
            response = receive(socket); // a heartbeat
        }
        return response;
    }

    private static Response receive(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] frame = in.readNBytes(Integer.BYTES + in.readInt());
        return Response.read(Unpooled.wrappedBuffer(frame).skipBytes(Integer.BYTES + Long.BYTES));
    }

    @Test
    void firstRequestToTheNewHistoryIsNotRun() throws IOException {
        GroupClient pinned = HistoryPinning.pin(remote);
        pinned.propose(X).join();
        assertThat(pinned.history()).isPresent().isEqualTo(cluster.local("a").history());
        cluster.close();
        CompletableFuture<Payload> stale = pinned.propose(X);
        create(0);

        assertThat(failure(stale)).isNotNull();
        assertThat(failure(pinned.propose(X))).isInstanceOf(HistoryChanged.class);
        assertThat(remote.propose(X).join().asLong()).isOne();
        assertThat(remote.history())
                .isEqualTo(cluster.local("a").history())
                .isNotEqualTo(pinned.history());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void subscriptionEndsWithoutAnEventOfTheNewHistory(int commands) throws IOException {
        List<EventBatch> seen = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> slow = new CompletableFuture<>();
        Subscription waiting = remote.subscribe("x", 0, seen::add);
        Subscription busy = remote.subscribe("x", 0, batch -> slow.join());
        until(() -> seen.size() == 5 && slow.getNumberOfDependents() > 0);
        recreate(commands);

        assertThat(failure(waiting.ended())).isInstanceOf(HistoryChanged.class);
        assertThat(seen).hasSize(5);
        long now = remote.readStamped(Payload.EMPTY, ReadLevel.LINEARIZABLE).join().index();
        slow.complete(null);
        assertThat(failure(busy.ended())).isInstanceOf(HistoryChanged.class);
        remote.subscribe("x", now, seen::add);
        remote.propose(X).join();
        until(() -> seen.size() == 6);
    }

    @Test
    void indexOfTheFormerHistoryIsRefused() throws IOException {
        long index = remote.proposeStamped(X).join().index();
        CompletableFuture<?> pending = remote.nextEvents("y", index + 100);
        recreate(20);
        awaitNewHistory();

        assertThat(failure(pending)).isInstanceOf(HistoryChanged.class);
        assertThat(failure(remote.nextEvents("", index))).isInstanceOf(HistoryChanged.class);
        assertThat(failure(remote.read(Payload.EMPTY, ReadLevel.sequential(index))))
                .isInstanceOf(HistoryChanged.class);
        long fresh = cluster.local("a").proposeStamped(X).join().index();
        assertThat(remote.read(Payload.EMPTY, ReadLevel.sequential(fresh)).join().asLong())
                .isEqualTo(21);
        assertThat(remote.nextEvents("", index).join().batches()).isNotEmpty();
    }

    @Test
    void historyIsRememberedWhileTheGroupIsMissing() {
        RaftClient impatient = cluster.client(seeded(address).timeout(Duration.ofMillis(200)));
        GroupClient group = impatient.group("g");
        until(() -> failure(group.read(Payload.EMPTY)) == null);
        UUID history = group.history().orElseThrow();
        cluster.local("a").close();
        until(() -> failure(group.read(Payload.EMPTY)) != null);

        // While this call times out, the client drops its routes to the idle group.
        assertThat(failure(impatient.group("other").read(Payload.EMPTY))).isNotNull();
        assertThat(group.history()).contains(history);
    }

    @Test
    void sessionEndsWithItsHistory() throws IOException {
        RaftSession session = remote.openSession().join();
        recreate(0);
        readNewHistory();

        RaftException ended = failure(session.propose(X));
        assertThat(ended).hasMessageContaining("created again");
        assertThat(((NotDone) ended).reason()).isEqualTo(NotDone.Reason.SESSION_EXPIRED);
        assertThat(remote.openSession().join().propose(X).join().asLong()).isOne();
    }

    @Test
    void renewingSessionReportsTheNewHistoryAndThenUsesIt() throws IOException {
        try (var session = remote.renewingSession()) {
            session.propose(X).join();
            recreate(0);
            readNewHistory();

            RaftException ended = failure(session.propose(X));
            assertThat(ended).hasMessageContaining("created again");
            assertThat(((NotDone) ended).reason()).isEqualTo(NotDone.Reason.SESSION_EXPIRED);
            assertThat(session.propose(X).join().asLong()).isOne();
        }
    }

    @Test
    void replicaThatJoinsLaterHasTheSameHistory() throws IOException {
        cluster.reserve("b");
        RaftGroup joined = cluster.host("b").join("g", new TestCluster.Counter());
        joined.awaitReady().join();
        assertThat(joined.history()).isPresent().isEqualTo(remote.history());
    }
}
