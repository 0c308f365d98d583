package dev.lockstep.raft.testkit.contract;

import static dev.lockstep.raft.testkit.contract.StorageMistakesTest.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.CheckCommands;
import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.message.StateReport;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.testkit.contract.Mistake.Call;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;

/** Each test of the transport contract fails for a planted mistake, and states the rule. */
@Isolated
class TransportMistakesTest {
    private static final List<Transport> OPENED = new CopyOnWriteArrayList<>();
    private static volatile Mistake<Transport> planted;

    /** How long the contract waits. It ends only the tests whose mistake is an omission. */
    private static volatile Duration timeout;

    private static Mistake<Transport> of(
            String test, String rule, String methods, Mistake.Body<Transport> body) {
        return new Mistake<>(test, rule, methods, body);
    }

    static Stream<Mistake<Transport>> wrongActions() {
        AtomicReference<Envelope> delayed = new AtomicReference<>();
        AtomicReference<Envelope> first = new AtomicReference<>();
        AtomicInteger queued = new AtomicInteger();
        byte[] buffer = new byte[100_000];
        List<Envelope> run = new ArrayList<>();
        return Stream.of(
                of(
                        "everyMessageTypeArrivesUnchanged",
                        "must arrive unchanged",
                        "send",
                        call ->
                                send(
                                        call,
                                        message ->
                                                message instanceof RequestVote
                                                        ? with(message, "transfer", false)
                                                        : message)),
                of(
                        "everyMessageTypeArrivesUnchanged",
                        "must arrive unchanged",
                        "send",
                        call ->
                                send(
                                        call,
                                        message ->
                                                message instanceof LogTimeReply
                                                        ? with(message, "millis", 2L)
                                                        : message)),
                of(
                        "everyMessageTypeArrivesUnchanged",
                        "must arrive unchanged",
                        "send",
                        call ->
                                send(
                                        call,
                                        message ->
                                                message instanceof StateReport
                                                        ? with(message, "openedIndex", 0L)
                                                        : message)),
                of(
                        "messagesArriveAtMostOnceAndInLaneOrder",
                        "at most once",
                        "send",
                        call ->
                                call.real().send(call.arg(0), call.arg(1))
                                        && call.<Boolean>proceed()),
                of(
                        "messagesArriveAtMostOnceAndInLaneOrder",
                        "must not reuse the arrays",
                        "receiver.received",
                        call -> {
                            Envelope envelope = call.arg(0);
                            return envelope.message() instanceof SnapshotChunk chunk
                                    ? call.proceedWith(
                                            0,
                                            with(
                                                    envelope,
                                                    "message",
                                                    with(
                                                            chunk,
                                                            "bytes",
                                                            StorageMistakesTest.inBuffer(
                                                                    buffer, chunk.bytes()))))
                                    : call.proceed();
                        }),
                of(
                        "messagesArriveAtMostOnceAndInLaneOrder",
                        "must not be changed afterwards",
                        "start",
                        call -> {
                            Transport.Receiver host = call.arg(2);
                            Intercept reusesList =
                                    (name, args, proceed) -> {
                                        if (!name.equals("received")) {
                                            return proceed.call();
                                        }
                                        run.clear();
                                        run.add((Envelope) args[0]);
                                        host.receivedRun(run);
                                        return null;
                                    };
                            return call.proceedWith(
                                    2,
                                    Intercept.around(Transport.Receiver.class, host, reusesList));
                        }),
                of(
                        "severalThreadsSendAndFlush",
                        "must stay in order",
                        "send",
                        call -> {
                            Envelope now = call.arg(1);
                            Envelope earlier =
                                    delayed.getAndUpdate(old -> old == null ? now : null);
                            return earlier == null
                                    || (call.<Boolean>proceed()
                                            && (Boolean) call.proceedWith(1, earlier));
                        }),
                of(
                        "restartedPeerIsReconnectedWithoutDuplicates",
                        "at most once",
                        "send|receiver.connected",
                        call -> {
                            if (call.method().equals("send")) {
                                first.compareAndSet(null, call.arg(1));
                            } else if (first.get() != null) {
                                call.real().send(call.arg(0), first.get());
                            }
                            return call.proceed();
                        }),
                of("everyBatchEnds", "false only if", "send", call -> !call.<Boolean>proceed()),
                of(
                        "foreignClusterIsRefused",
                        "another cluster must be refused",
                        "start",
                        call ->
                                call.proceedWith(
                                        0,
                                        with(
                                                call.<HostIdentity>arg(0),
                                                "cluster",
                                                Samples.CLUSTER))),
                of(
                        "rejectedBootDeliversNothing",
                        "must pass Receiver.peerBoots",
                        "receiver.peerBoots",
                        call -> PeerBoots.NONE),
                of(
                        "deliveryWaitsForTheBootCheck",
                        "must pass Receiver.peerBoots",
                        "receiver.peerBoots",
                        call -> {
                            PeerBoots boots = call.proceed();
                            return (PeerBoots)
                                    (peer, callback) -> {
                                        boots.meet(peer, late -> {});
                                        callback.accept(null);
                                    };
                        }),
                of(
                        "oversizedMessageIsNotAccepted",
                        "above maxMessageBytes",
                        "maxMessageBytes",
                        call -> 1L << 20),
                of(
                        "bulkDataDoesNotCrowdOutVotes",
                        "rejection of control messages",
                        "send|flush",
                        call -> {
                            if (call.method().equals("flush")) {
                                queued.set(0);
                                return call.proceed();
                            }
                            return queued.incrementAndGet() < 100 && call.<Boolean>proceed();
                        }),
                of(
                        "peerThatStartsLateIsConnected",
                        "must not call the PeerResolver",
                        "start|send",
                        resolvesInSend()),
                of("closeWaitsForTheReceiver", "close must wait", "close", call -> null),
                of(
                        "sharedLoopRunsTasksAndTimers",
                        "skip cancelled timers",
                        "loop",
                        call ->
                                Intercept.around(
                                        EventLoop.class,
                                        call.<EventLoop>proceed(),
                                        (name, args, proceed) -> {
                                            Object result = proceed.call();
                                            return name.equals("at")
                                                    ? (EventLoop.Cancellation) () -> {}
                                                    : result;
                                        })));
    }

    /** The contract reports these when its wait ends. */
    static Stream<Mistake<Transport>> omissions() {
        return Stream.of(
                of(
                        "everyMessageTypeArrivesUnchanged",
                        "must carry every message type",
                        "send",
                        call ->
                                call.<Envelope>arg(1).message() instanceof CheckCommands
                                        || call.<Boolean>proceed()),
                of("everyBatchEnds", "endOfBatch must follow", "receiver.endOfBatch", call -> null),
                of(
                        "peerThatStartsLateIsConnected",
                        "connected was not called",
                        "receiver.connected",
                        call -> null),
                of(
                        "restartedPeerIsReconnectedWithoutDuplicates",
                        "report a closed peer",
                        "receiver.disconnected",
                        call -> null),
                of(
                        "unlistedNodeIsConnectedBack",
                        "must connect back",
                        "send",
                        call -> !call.args()[0].equals(Samples.N3) && call.<Boolean>proceed()),
                of("unlistedNodeIsDialedOnRequest", "must dial", "connectUnlisted", call -> true),
                of(
                        "failedLookupIsRetried",
                        "before each connection attempt",
                        "start",
                        call -> {
                            Peers peers = call.arg(1);
                            NodeId self = call.<HostIdentity>arg(0).node();
                            return call.proceedWith(
                                    1, Peers.at(List.of(peers.resolver().resolve(self))));
                        }),
                of(
                        "largestMessageArrives",
                        "within maxMessageBytes",
                        "maxMessageBytes",
                        call -> 4L << 20),
                of(
                        "wrongNodeAtAnAddressIsRefused",
                        "reported to Receiver.refused",
                        "receiver.refused",
                        call -> null),
                of(
                        "sendDoesNotWaitForAStalledPeer",
                        "must not block",
                        "send",
                        call -> {
                            while (!call.<Boolean>proceed()
                                    && !Thread.currentThread().isInterrupted()) {
                                LockSupport.parkNanos(1_000_000);
                            }
                            return true;
                        }));
    }

    private static Mistake.Body<Transport> resolvesInSend() {
        AtomicReference<Peers> peers = new AtomicReference<>();
        return call -> {
            if (call.method().equals("start")) {
                peers.set(call.arg(1));
            } else {
                peers.get().resolver().resolve(call.arg(0));
            }
            return call.proceed();
        };
    }

    private static Object send(Call<Transport> call, UnaryOperator<Message> change)
            throws Exception {
        Envelope envelope = call.arg(1);
        return call.proceedWith(1, with(envelope, "message", change.apply(envelope.message())));
    }

    @ParameterizedTest
    @MethodSource("wrongActions")
    @Tag("slow")
    void wrongActionIsReported(Mistake<Transport> mistake) {
        assertReported(mistake, Duration.ofSeconds(30));
    }

    @ParameterizedTest
    @MethodSource("omissions")
    @Tag("long")
    void omissionIsReported(Mistake<Transport> mistake) {
        assertReported(mistake, Duration.ofSeconds(5));
    }

    private static void assertReported(Mistake<Transport> mistake, Duration wait) {
        planted = mistake;
        timeout = wait;
        mistake.assertReportedBy(DiscoverySelectors.selectMethod(Fixture.class, mistake.test()));
    }

    @Test
    void everyTestHasAMistake() {
        assertThat(Mistake.testsOf(TransportContract.class))
                .map(Method::getName)
                .hasSameElementsAs(
                        Stream.concat(wrongActions(), omissions()).map(Mistake::test).toList());
    }

    @AfterEach
    void closeTransports() {
        OPENED.forEach(Transport::close);
        OPENED.clear();
    }

    static class Fixture extends PlaintextContractTest {
        @Override
        protected Duration timeout() {
            return timeout;
        }

        @Override
        protected Transport transport(ClusterId cluster, NodeId node) {
            Transport real = NettyTransport.plaintext(SMALL_FRAMES);
            OPENED.add(real);
            return Intercept.around(
                    Transport.class,
                    real,
                    (name, args, proceed) -> {
                        if (name.equals("start")) {
                            args[2] =
                                    planted.plantIn(
                                            Transport.Receiver.class,
                                            (Transport.Receiver) args[2],
                                            real,
                                            "receiver.");
                        }
                        return planted.call(real, name, args, proceed);
                    });
        }
    }
}
