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
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.ResourceUse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Subscriptions cost what they hold, and block neither calls nor other clients. */
@Tag("slow")
class ManySubscriptionsTest {
    private static final long BUDGET = 2 << 20;
    private static final Payload X = Payload.of("x");

    private TestCluster cluster;
    private RaftHost host;
    private String seed;
    private GroupClient group;
    private long index;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new TestCluster(directory);
        cluster.reserve("a");
        host = cluster.builder("a").memoryBytes(BUDGET).start();
        cluster.hosts.put("a", host);
        host.open("g", new TestCluster.Counter()).awaitReady().join();
        seed = cluster.serve("a", ClientServer.builder());
        group = cluster.remote(seeded(seed));
        index = group.proposeStamped(X).join().index();
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    /** Returns the first event of a subscription, which ends when the future completes. */
    private CompletableFuture<EventBatch> firstEvent(GroupClient client, String prefix) {
        CompletableFuture<EventBatch> first = new CompletableFuture<>();
        Subscription subscription = client.subscribe(prefix, index, Runnable::run, first::complete);
        var unusedEnd =
                subscription
                        .ended()
                        .handle(
                                (closed, cause) ->
                                        cause == null || first.completeExceptionally(cause));
        var unusedClose = first.whenComplete((batch, cause) -> subscription.close());
        return first;
    }

    private List<CompletableFuture<EventBatch>> await(int count, String prefix) {
        return IntStream.range(0, count).mapToObj(i -> firstEvent(group, prefix)).toList();
    }

    private ResourceUse resource(String name) {
        return host.resources().stream()
                .filter(each -> each.name().equals("client-server/" + name))
                .findAny()
                .orElseThrow();
    }

    @Test
    void excessIsRefusedWhileCallsAndALightClientAreServed() {
        var events = await(3000, "x");
        until(() -> events.stream().filter(CompletableFuture::isDone).count() >= 600);
        GroupClient light = cluster.remote(seeded(seed));
        var lightEvent = firstEvent(light, "x");
        assertThat(failure(light.read(Payload.EMPTY))).isNull();
        assertThat(failure(group.propose(X))).isNull();

        assertThat(failure(lightEvent)).isNull();
        assertThat(events).filteredOn(event -> failure(event) == null).hasSizeBetween(1800, 2400);
        assertThat(events)
                .filteredOn(event -> failure(event) != null)
                .allMatch(
                        event -> failure(event).getMessage().contains("memory for subscriptions"));
    }

    @Test
    void pagesWaitUnencodedForAClientThatDoesNotRead() throws IOException {
        try (Socket stalled = new Socket()) {
            stalled.setReceiveBufferSize(4096);
            int port = Address.parse(seed).port();
            stalled.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            send(stalled, 0, new Request.Hello(FrameHandler.MIN_VERSION, ""));
            for (int id = 1; id <= 500; id++) {
                send(stalled, id, new Request.NextEvents("g", "y", index, false));
            }
            until(() -> resource("subscriptions").used() == 500);
            var events = await(20, "y"); // woken after the stalled ones
            until(() -> resource("subscriptions").used() == 520);

            long large = group.proposeStamped(Payload.of("y".repeat(30_000))).join().index();
            assertThat(events).allMatch(event -> failure(event) == null);
            assertThat(host.memory().usedBytes(MemoryUse.RESULTS)).isLessThan(BUDGET / 2);

            group.propose(Payload.of("y")).join();
            stalled.setReceiveBufferSize(1 << 20);
            stalled.setSoTimeout(30_000);
            for (int page = 0; page < 500; page++) {
                assertThat(nextPage(stalled).batches().get(0).index()).isEqualTo(large);
            }
        }
        until(() -> host.memory().usedBytes(MemoryUse.SUBSCRIPTIONS) == 0);
    }

    private static EventPage nextPage(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        while (true) {
            ByteBuf frame = Unpooled.wrappedBuffer(in.readNBytes(Integer.BYTES + in.readInt()));
            Response response = Response.read(frame.skipBytes(Integer.BYTES + Long.BYTES));
            assertThat(response).isNotInstanceOf(Response.Failure.class);
            if (response instanceof Response.Events events) {
                return events.page();
            }
        }
    }

    @Test
    void holdersAreReportedUntilTheyEnd() {
        var events = await(100, "z");
        group.openSession().join();
        until(() -> resource("subscriptions").used() == 100 && resource("sessions").used() == 1);
        assertThat(resource("subscriptions").owners())
                .containsExactly(new ResourceUse.Owner("client 127.0.0.1", 100));
        assertThat(resource("memory").used())
                .isGreaterThanOrEqualTo(resource("subscription-memory").used());

        events.subList(0, 60).forEach(event -> event.cancel(false));
        until(() -> resource("subscriptions").used() == 40 && resource("requests").used() == 0);
        cluster.servers.get("a").close();
        assertThat(host.memory().usedBytes(MemoryUse.SUBSCRIPTIONS)).isZero();
        assertThat(host.resources()).noneMatch(each -> each.name().startsWith("client-server/"));
    }
}
