package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.reason;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftClientTest {
    private static final Payload X = Payload.of("x");
    private TestCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) {
        cluster = new TestCluster(directory);
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private String start(ClientServer.Builder server) throws IOException {
        cluster.start("n1");
        return cluster.serve("n1", server);
    }

    @Test
    void refusesNewClientsUntilDescriptorsBeyondTheReserveAreFree() throws Exception {
        AtomicBoolean spare = new AtomicBoolean(true);
        AtomicInteger accepted = new AtomicInteger();
        String address =
                start(
                        ClientServer.builder()
                                .hasSpareDescriptor(
                                        () -> {
                                            accepted.incrementAndGet();
                                            return spare.get();
                                        }));
        GroupClient connected = cluster.remote(seeded(address));
        connected.propose(X).get();

        spare.set(false);
        try (Socket refused =
                new Socket(InetAddress.getLoopbackAddress(), Address.parse(address).port())) {
            refused.setSoTimeout(30_000);
            assertThat(refused.getInputStream().read())
                    .as("closed without a greeting")
                    .isEqualTo(-1);
        }
        int before = accepted.get();
        var waiting = cluster.remote(seeded(address)).propose(X);
        until(() -> accepted.get() >= before + 2);
        assertThat(connected.propose(X).get()).isEqualTo(Payload.of(2));
        assertThat(waiting).isNotDone();

        spare.set(true);
        assertThat(waiting.get()).isEqualTo(Payload.of(3));
    }

    @Test
    void proposesReadsAndReceivesEvents() throws Exception {
        GroupClient group = cluster.remote(seeded(start(ClientServer.builder())));
        var page = group.nextEvents("x", group.nextEvents("", EventPage.NOW).get().throughIndex());
        Stamped write = group.proposeStamped(X).get();
        for (ReadLevel level :
                List.of(
                        ReadLevel.LINEARIZABLE,
                        ReadLevel.LEASE,
                        ReadLevel.LOCAL,
                        ReadLevel.sequential(write.index()),
                        ReadLevel.boundedStaleness(Duration.ofMinutes(1)))) {
            assertThat(group.readStamped(Payload.EMPTY, level).get())
                    .isEqualTo(new Stamped(write.index(), Payload.of(1)));
        }
        assertThat(page.get().batches())
                .containsExactly(
                        new EventBatch(
                                write.index(), List.of(new PublishedEvent("x", Payload.of(1)))));
        assertThat(reason(group.propose(Payload.wrap(new byte[5 << 20]))))
                .isEqualTo(NotDone.Reason.TOO_LARGE);
    }

    @Test
    void requestThatTheHostsHeapCannotHoldIsRefusedBeforeItIsSent() throws Exception {
        String seed = start(ClientServer.builder().maxRequestBytes(48 << 20).heapBytes(16 << 20));
        GroupClient group = cluster.remote(seeded(seed));
        Payload large = Payload.wrap(new byte[(2 << 20) + 1]);
        for (var call : List.of(group.propose(large), group.read(large))) {
            assertThat(reason(call)).isEqualTo(NotDone.Reason.TOO_LARGE);
            assertThat(failure(call)).hasMessageContaining("the host's limit of 2097152 bytes");
        }
        assertThat(group.propose(X).get().asLong()).isEqualTo(1);
    }

    @Test
    void sessionThatWasClosedThroughAnotherHostStopsCounting() throws Exception {
        String seed = start(ClientServer.builder().maxSessionsPerClient(2));
        GroupClient group = cluster.remote(seeded(seed));
        group.openSession().get();
        SessionId closed = group.openSession().get().id();
        ServedGroup.relayOf(cluster.hosts.get("n1").group("g")).close(closed).get();

        until(() -> failure(group.openSession()) == null);
        assertThat(reason(group.openSession())).isEqualTo(NotDone.Reason.TOO_MANY_SESSIONS);
    }

    @Test
    void sessionsDeduplicateAndAreBounded() throws Exception {
        RaftClient client =
                cluster.client(seeded(start(ClientServer.builder().maxSessionsPerClient(1))));
        GroupClient group = client.group("g");
        SessionId id = group.openSession().get().id();
        SessionCommand command = new SessionCommand(id, 1, 1, X);
        assertThat(group.proposeOnce(command).get().asLong()).isEqualTo(1);
        assertThat(cluster.local("n1").proposeOnce(command).get().asLong()).isEqualTo(1);
        assertThat(
                        reason(
                                group.proposeOnce(
                                        new SessionCommand(
                                                new SessionId(id.index(), id.nonce() + 1),
                                                1,
                                                1,
                                                X))))
                .isEqualTo(NotDone.Reason.SESSION_EXPIRED);
        assertThat(reason(group.openSession())).isEqualTo(NotDone.Reason.TOO_MANY_SESSIONS);
        var parked = group.nextEvents("none", 1000);
        client.close();
        until(() -> failure(cluster.local("n1").proposeOnce(command)) instanceof NotDone);
        assertThat(reason(parked)).isEqualTo(NotDone.Reason.CLOSED);
        assertThat(reason(group.propose(X))).isEqualTo(NotDone.Reason.CLOSED);
    }

    @Test
    void retriesAfterBackpressureKeepTheOrder() throws Exception {
        GroupClient group =
                cluster.remote(seeded(start(ClientServer.builder().maxRequestsPerClient(50))));
        var calls = IntStream.range(0, 300).mapToObj(i -> group.propose(X)).toList();
        for (int i = 0; i < calls.size(); i++) {
            assertThat(calls.get(i).get().asLong()).isEqualTo(i + 1);
        }
    }

    @Test
    void refusalsNameTheirCause() throws Exception {
        String seed =
                start(
                        ClientServer.builder()
                                .authorizer(
                                        (client, name, operation) ->
                                                client.hasToken("reader")
                                                        && operation == Authorizer.Operation.READ));
        GroupClient reader = cluster.remote(seeded(seed).token("reader"));
        assertThat(reader.read(Payload.EMPTY).get().asLong()).isZero();
        assertThat(failure(reader.propose(X)))
                .isInstanceOf(NotDone.class)
                .hasMessageContaining("not authorized for PROPOSE");
        assertThat(failure(reader.openSession()))
                .hasMessageContaining("not authorized for PROPOSE");
        assertThat(failure(reader.nextEvents("", 0)))
                .hasMessageContaining("not authorized for SUBSCRIBE");
        assertThat(reason(cluster.remote(seeded(seed)).read(Payload.EMPTY)))
                .isEqualTo(NotDone.Reason.REFUSED);
        assertThat(failure(cluster.remote(seeded(seed).cluster("other")).propose(X)))
                .hasMessageContaining("belongs to cluster test");
        assertThat(
                        reason(
                                cluster.client(
                                                seeded(seed)
                                                        .token("reader")
                                                        .timeout(Duration.ofMillis(50)))
                                        .group("missing")
                                        .propose(X)))
                .isEqualTo(NotDone.Reason.NO_LEADER);
        assertThatThrownBy(
                        () ->
                                ClientServer.builder()
                                        .listen("0.0.0.0:0")
                                        .start(cluster.hosts.get("n1")))
                .hasMessageContaining("not a loopback address");
    }

    @Test
    void subscriptionToAMissingGroupFails() throws Exception {
        RaftClient client =
                cluster.client(
                        seeded(start(ClientServer.builder())).timeout(Duration.ofMillis(50)));
        assertThat(failure(client.group("missing").nextEvents("", 0)))
                .isInstanceOf(NotDone.class)
                .hasMessageContaining("group missing is not open");
    }

    @Test
    void clientRefusesPlaintextBeyondLoopback() throws Exception {
        // The wildcard address is not a loopback address, yet leads only to this test's server.
        String seed = "0.0.0.0:" + Address.parse(start(ClientServer.builder())).port();
        assertThat(failure(cluster.remote(seeded(seed)).propose(X)))
                .isInstanceOf(NotDone.class)
                .hasMessageContaining("not a loopback address");
    }

    @Test
    @Tag("slow")
    void connectionsAreBoundedAndFreedOnClose() throws Exception {
        cluster.start("n1");
        long count = 0;
        for (ClientServer.Builder server :
                List.of(
                        ClientServer.builder().maxConnections(1),
                        ClientServer.builder().maxConnectionsPerClient(1))) {
            String seed = cluster.serve("n1", server);
            try (RaftClient first = seeded(seed).build();
                    RaftClient second = seeded(seed).timeout(Duration.ofMillis(300)).build()) {
                assertThat(first.group("g").propose(X).get().asLong()).isEqualTo(++count);
                assertThat(failure(second.group("g").propose(X))).isInstanceOf(NotDone.class);
            }
            try (RaftClient third = seeded(seed).build()) {
                assertThat(third.group("g").propose(X).get().asLong()).isEqualTo(++count);
            }
            cluster.servers.get("n1").close();
        }
    }

    @Test
    void cancellationFreesASubscriptionAndCallbacksCannotDeadlock() throws Exception {
        GroupClient group =
                cluster.remote(seeded(start(ClientServer.builder().maxSubscriptionsPerClient(1))));
        long index = group.proposeStamped(X).get().index();
        var first = group.nextEvents("x", index);
        assertThat(failure(group.nextEvents("x", index)))
                .hasMessageContaining("client-server.max-subscriptions-per-client");
        first.cancel(false);
        until(() -> failure(group.nextEvents("x", 0)) == null);
        var nested = group.nextEvents("x", index).thenApply(page -> group.propose(X).join());
        group.propose(X).get();
        assertThatThrownBy(nested::get).hasCauseInstanceOf(IllegalStateException.class);
    }

    @Test
    @Tag("slow")
    void parksTenThousandRequestsAndBoundsLargeResponses() throws Exception {
        GroupClient group =
                cluster.remote(seeded(start(ClientServer.builder().maxBytesPerClient(1 << 20))));
        long index = group.proposeStamped(X).get().index();
        var pages = IntStream.range(0, 10_000).mapToObj(i -> group.nextEvents("x", index)).toList();
        var reads = IntStream.range(0, 20).mapToObj(i -> group.read(Payload.of(1 << 20))).toList();
        assertThat(reads).allMatch(read -> read.join().size() == 1 << 20);
        group.propose(X).get();
        assertThat(pages).allMatch(page -> page.join().batches().size() == 1);
    }

    @Test
    @Tag("slow")
    void closesSilentAndMalformedConnections() throws Exception {
        Address address =
                Address.parse(
                        start(ClientServer.builder().handshakeTimeout(Duration.ofMillis(100))));
        for (String sent : List.of("", "GET / HTTP/1.1\r\n")) {
            try (Socket socket = new Socket(address.host(), address.port())) {
                socket.setSoTimeout(20_000);
                socket.getOutputStream().write(sent.getBytes(StandardCharsets.UTF_8));
                assertThat(socket.getInputStream().readAllBytes())
                        .asString(StandardCharsets.ISO_8859_1)
                        .contains("LKCP");
            }
        }
    }

    @Test
    @Tag("slow")
    void idleSessionOutlivesThatOfADeadClient() throws Exception {
        cluster.options.sessionTimeout(Duration.ofSeconds(5)).maxSessions(2);
        cluster.start("n1");
        String link = cluster.serve("n1");
        cluster.hosts.get("n1").advertise("client", "");
        GroupClient alive = cluster.remote(seeded(cluster.servers.get("n1").address()));
        RaftSession idle = alive.openSession().get();
        SessionId dead = cluster.remote(seeded(link)).openSession().get().id();
        cluster.links.get("n1").close();
        until(() -> failure(alive.openSession()) == null);
        assertThat(reason(alive.proposeOnce(new SessionCommand(dead, 1, 1, X))))
                .isEqualTo(NotDone.Reason.SESSION_EXPIRED);
        assertThat(idle.propose(X).get().asLong()).isEqualTo(1);
    }
}
