package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Lane;
import dev.lockstep.raft.spi.PeerResolver;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a {@link Transport} against its Javadoc. Extend this class in a JUnit Jupiter test and
 * implement {@link #transport}.
 *
 * <p>The tests run the nodes {@code n1} to {@code n3} in this process, with loopback addresses.
 * They tolerate occasional message loss. Every test checks that messages arrive unchanged, at most
 * once, in order within a lane, and on the transport's loop, and that they do not change later.
 * Corruption in transit and latency under load are not tested.
 */
@Timeout(300)
public abstract class TransportContract {
    private static final NodeId N1 = Samples.N1;
    private static final NodeId N2 = Samples.N2;
    private static final NodeId N3 = Samples.N3;
    private static final String DELIVERS = "flushed messages must reach a running peer";
    private static final int OVERHEAD_BYTES = 4096;
    private static final int LARGEST_TESTED_BYTES = 32 << 20;
    private static final int STALLING_MESSAGES = 1536;

    private @Nullable Endpoints hosts;

    /** Creates the test instance. */
    protected TransportContract() {}

    /**
     * Returns a new transport, which the test starts and closes. The arguments name the host that
     * it will serve, for example to select a certificate.
     */
    protected abstract Transport transport(ClusterId cluster, NodeId node) throws Exception;

    /** Returns how long to wait for a connection event or a delivery. The default is 30 seconds. */
    protected Duration timeout() {
        return Duration.ofSeconds(30);
    }

    @BeforeEach
    final void reserveAddresses() throws IOException {
        hosts = new Endpoints(this);
    }

    @AfterEach
    final void closeTransports() throws IOException {
        hosts().close();
    }

    private Endpoints hosts() {
        return Objects.requireNonNull(hosts);
    }

    /** Starts n2 and returns n1 once it is connected. */
    private Endpoint connectedSender() throws Exception {
        hosts().start(N2);
        Endpoint sender = hosts().start(N1);
        hosts().drain(sender, N2, DELIVERS);
        return sender;
    }

    private void sendBurst(Endpoint sender) {
        for (int i = 1; i <= 200; i++) {
            for (Lane lane : Lane.values()) {
                sender.send(
                        N2, SampleMessages.in(lane, fitting(sender, i % 50 == 0 ? 100_000 : i)));
            }
            if (i % 10 == 0) {
                sender.transport.flush();
            }
        }
    }

    private static int fitting(Endpoint sender, int payloadBytes) {
        long limit = sender.transport.maxMessageBytes();
        assertTrue(
                limit > OVERHEAD_BYTES, "maxMessageBytes must exceed the overhead of 4096 bytes");
        return (int) Math.min(payloadBytes, limit - OVERHEAD_BYTES);
    }

    @Test
    void everyMessageTypeArrivesUnchanged() throws Exception {
        Endpoint sender = connectedSender();
        for (Message message : SampleMessages.all()) {
            hosts().deliver(
                            sender,
                            N2,
                            message,
                            "a transport must carry every message type, including " + message);
        }
    }

    @Test
    void messagesArriveAtMostOnceAndInLaneOrder() throws Exception {
        Endpoint sender = connectedSender();
        sendBurst(sender);
        hosts().drain(sender, N2, DELIVERS);
    }

    @Test
    void severalThreadsSendAndFlush() throws Exception {
        Endpoint sender = connectedSender();
        String rule = "send and flush must support concurrent calls";
        Concurrently.Task task =
                () -> {
                    sendBurst(sender);
                    hosts().drain(sender, N2, rule);
                };
        Concurrently.run(rule, task, task, task, task);
    }

    @Test
    void everyBatchEnds() throws Exception {
        Endpoint receiver = hosts().start(N2);
        hosts().drain(hosts().start(N1), N2, DELIVERS);
        hosts().await(
                        "Receiver.endOfBatch must follow each batch of messages",
                        () -> !receiver.inBatch);
    }

    @Test
    void peerThatStartsLateIsConnected() throws Exception {
        Endpoint sender = hosts().start(N1);
        hosts().probe(sender, N2);
        hosts().start(N2);
        hosts().drain(sender, N2, "a transport must keep trying to connect");
    }

    @Test
    void restartedPeerIsReconnectedWithoutDuplicates() throws Exception {
        Endpoint receiver = hosts().start(N2);
        Endpoint sender = hosts().start(N1);
        hosts().drain(sender, N2, DELIVERS);
        for (int restart = 1; restart <= 2; restart++) {
            Concurrently.run(
                    "sending must tolerate a peer that closes",
                    () -> sendBurst(sender),
                    receiver::close);
            hosts().sendUntil(
                            sender,
                            N2,
                            "Receiver.disconnected must report a closed peer",
                            () -> !sender.connected.contains(N2));
            receiver = hosts().start(receiver.identity.next(restart), hosts().peers(N1, N2));
            hosts().drain(sender, N2, "a transport must reconnect to a restarted peer");
            hosts().drain(receiver, N1, "a transport must accept a restarted peer");
            assertTrue(
                    sender.met.contains(receiver.identity),
                    "every handshake must pass the peer's whole HostIdentity to PeerBoots");
        }
    }

    @Test
    void unlistedNodeIsConnectedBack() throws Exception {
        Endpoint sender = connectedSender();
        hosts().drain(
                        hosts().start(N3, hosts().peers(N1, N3)),
                        N1,
                        "a transport must accept an unlisted node of its cluster");
        hosts().drain(
                        sender,
                        N3,
                        "a transport must connect back to an unlisted node's advertised address");
        hosts().drain(sender, N2, DELIVERS);
    }

    @Test
    void unlistedNodeIsDialedOnRequest() throws Exception {
        hosts().start(N2, hosts().peers(N2));
        Endpoint sender = hosts().start(N1, new Peers(List.of(N1), hosts()::address));
        Assumptions.assumeTrue(
                sender.transport.connectUnlisted(N2), "connectUnlisted is not implemented");
        hosts().drain(
                        sender,
                        N2,
                        "connectUnlisted must dial the address that the PeerResolver returns");
    }

    @Test
    void failedLookupIsRetried() throws Exception {
        AtomicInteger lookups = new AtomicInteger();
        PeerResolver resolver =
                node -> {
                    if (node.equals(N2) && lookups.incrementAndGet() == 1) {
                        throw new IOException("the contract test fails the first lookup");
                    }
                    return hosts().address(node);
                };
        hosts().start(N2, hosts().peers(N2));
        hosts().drain(
                        hosts().start(N1, new Peers(List.of(N1, N2), resolver)),
                        N2,
                        "PeerResolver must be called before each connection attempt");
    }

    @Test
    void largestMessageArrives() throws Exception {
        Endpoint sender = connectedSender();
        int bytes = fitting(sender, LARGEST_TESTED_BYTES);
        for (Lane lane : List.of(Lane.LOG, Lane.SNAPSHOT)) {
            hosts().deliver(
                            sender,
                            N2,
                            SampleMessages.in(lane, bytes),
                            "a message within maxMessageBytes must arrive: "
                                    + bytes
                                    + " bytes in lane "
                                    + lane);
        }
    }

    @Test
    void oversizedMessageIsNotAccepted() throws Exception {
        Endpoint sender = connectedSender();
        long limit = sender.transport.maxMessageBytes();
        Assumptions.assumeTrue(limit <= LARGEST_TESTED_BYTES, "maxMessageBytes exceeds 32 MiB");
        assertNull(
                sender.send(N2, SampleMessages.in(Lane.LOG, (int) limit + 1)),
                "Transport.send must not accept a message above maxMessageBytes");
        hosts().drain(sender, N2, "an oversized message must not block later ones");
    }

    @Test
    void bulkDataDoesNotCrowdOutVotes() throws Exception {
        Endpoint sender = connectedSender();
        for (Lane lane : List.of(Lane.SNAPSHOT, Lane.LOG)) {
            // The smaller messages fill the space that the larger ones leave in a queue.
            for (int bytes : new int[] {64 << 10, 1 << 10, 1}) {
                Message bulk = SampleMessages.in(lane, fitting(sender, bytes));
                int queued = 0;
                while (queued < 1024 && sender.send(N2, bulk) != null) {
                    queued++;
                }
            }
        }
        String rule = "bulk data must not cause the rejection of control messages";
        for (int i = 0; i < 8; i++) {
            assertNotNull(sender.send(N2, SampleMessages.in(Lane.CONTROL, 0)), rule);
        }
        hosts().drain(sender, N2, "a full lane must accept messages again after a flush");
    }

    /** Sends more than the sockets can buffer to a host that has stopped reading. */
    @Test
    void sendDoesNotWaitForAStalledPeer() throws Exception {
        Endpoint receiver = hosts().start(N2);
        Endpoint sender = hosts().start(N1);
        hosts().drain(sender, N2, DELIVERS);
        Message bulk = SampleMessages.in(Lane.LOG, fitting(sender, 64 << 10));
        Set<Thread> callers = ConcurrentHashMap.newKeySet();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        // A transport within one process may deliver on the caller's thread.
        receiver.onReceive =
                () -> {
                    if (!callers.contains(Thread.currentThread())) {
                        resumed.join();
                    }
                };
        AtomicBoolean isSent = new AtomicBoolean();
        String rule = "Transport.send must not block while a peer does not read";
        Concurrently.run(
                rule,
                () -> {
                    callers.add(Thread.currentThread());
                    for (int i = 0; i < STALLING_MESSAGES; i++) {
                        sender.send(N2, bulk);
                    }
                    isSent.set(true);
                },
                () -> {
                    callers.add(Thread.currentThread());
                    while (!resumed.isDone()) {
                        sender.transport.flush();
                        Thread.sleep(1);
                    }
                },
                () -> {
                    try {
                        hosts().await(rule, isSent::get);
                    } finally {
                        resumed.complete(true);
                    }
                });
        hosts().drain(sender, N2, "a transport must resume when its peer does");
    }

    @Test
    void foreignClusterIsRefused() throws Exception {
        checkRefused(
                Samples.identity(new ClusterId("foreign"), N2),
                hosts().peers(N1, N2),
                "a host of another cluster must be refused");
    }

    @Test
    void wrongNodeAtAnAddressIsRefused() throws Exception {
        PeerAddress taken = hosts().address(N2);
        checkRefused(
                Samples.identity(Samples.CLUSTER, N3),
                Peers.at(List.of(new PeerAddress(N3, taken.host(), taken.port()))),
                "another node at a peer's address must be refused");
    }

    private void checkRefused(HostIdentity identity, Peers peers, String rule) throws Exception {
        Endpoint wrong = hosts().start(identity, peers);
        Endpoint host = hosts().start(N1);
        wrong.onReceive = () -> hosts().checker.require(false, rule);
        host.onReceive = wrong.onReceive;
        hosts().sendUntil(
                        host,
                        N2,
                        rule + " and reported to Receiver.refused",
                        () -> host.sawRefusal || wrong.sawRefusal);
        hosts().probe(host, N2);
        if (peers.nodes().contains(N1)) {
            hosts().probe(wrong, N1);
        }
    }

    @Test
    void rejectedBootDeliversNothing() throws Exception {
        Endpoint receiver = hosts().start(N2);
        receiver.boots =
                (peer, callback) ->
                        callback.accept(
                                new Fault(
                                        Fault.Code.LOG_REVERTED, "rejected by the contract test"));
        Endpoint sender = hosts().start(N1);
        hosts().sendUntil(
                        sender,
                        N2,
                        "a boot that PeerBoots rejects must be reported to Receiver.refused",
                        () -> receiver.sawRefusal);
        hosts().probe(sender, N2);
    }

    @Test
    void deliveryWaitsForTheBootCheck() throws Exception {
        Endpoint receiver = hosts().start(N2);
        CompletableFuture<Boolean> recorded = new CompletableFuture<>();
        receiver.boots =
                (peer, callback) -> {
                    CompletableFuture<?> unused = recorded.thenRun(() -> callback.accept(null));
                };
        Endpoint sender = hosts().start(N1);
        hosts().sendUntil(
                        sender,
                        N2,
                        "every handshake must call PeerBoots.meet",
                        () -> !receiver.met.isEmpty());
        hosts().probe(sender, N2);
        recorded.complete(true);
        hosts().drain(sender, N2, "PeerBoots must be allowed to respond later, on any thread");
    }

    @Test
    void closeWaitsForTheReceiver() throws Exception {
        Endpoint receiver = hosts().start(N2);
        Endpoint sender = hosts().start(N1);
        AtomicBoolean entered = new AtomicBoolean();
        receiver.onReceive =
                () -> {
                    try {
                        if (!entered.getAndSet(true)) {
                            receiver.closed.await(Endpoints.WATCH_MILLIS, TimeUnit.MILLISECONDS);
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                };
        Concurrently.run(
                "Transport.close must work during a delivery",
                () -> hosts().sendUntil(sender, N2, DELIVERS, entered::get),
                () -> {
                    hosts().await(DELIVERS, entered::get);
                    receiver.close();
                });
        hosts().probe(sender, N2);
    }

    @Test
    void sharedLoopRunsTasksAndTimers() throws Exception {
        Endpoint host = hosts().start(N1, hosts().peers(N1));
        EventLoop shared = host.transport.loop();
        Assumptions.assumeTrue(shared != null, "the transport shares no loop");
        EventLoop loop = Objects.requireNonNull(shared);
        assertFalse(loop.inLoop(), "EventLoop.inLoop must be false outside the loop");
        loop.close(); // must do nothing, because the transport owns the loop
        Queue<Integer> ran = new ConcurrentLinkedQueue<>();
        loop.execute(() -> ran.add(1));
        loop.execute(
                () -> {
                    hosts().checker
                            .require(loop.inLoop(), "EventLoop.inLoop must be true in a task");
                    ran.add(2);
                    long dueNanos = Clock.SYSTEM.nanoTime() + 20_000_000;
                    loop.at(dueNanos - 10_000_000, () -> ran.add(-1)).cancel();
                    loop.at(dueNanos, () -> ran.add(3));
                });
        hosts().await("an EventLoop must run its tasks and timers", () -> ran.contains(3));
        assertEquals(
                List.of(1, 2, 3),
                List.copyOf(ran),
                "an EventLoop must run tasks in order and skip cancelled timers");
        host.close();
        String rule = "EventLoop.execute must still run tasks after the loop has terminated";
        assertDoesNotThrow(() -> loop.execute(() -> ran.add(4)), rule);
        hosts().await(rule, () -> ran.contains(4));
    }
}
