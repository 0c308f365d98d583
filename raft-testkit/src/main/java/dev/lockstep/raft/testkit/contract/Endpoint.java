package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.PeerResolver;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Plays the host of one transport and checks how the transport calls it. */
final class Endpoint implements Transport.Receiver {
    final HostIdentity identity;
    final Transport transport;
    final Set<NodeId> connected = ConcurrentHashMap.newKeySet();
    final Set<HostIdentity> met = ConcurrentHashMap.newKeySet();
    final CountDownLatch closed = new CountDownLatch(1);
    volatile PeerBoots boots = PeerBoots.NONE;
    volatile Runnable onReceive = () -> {};
    volatile boolean inBatch;
    volatile boolean sawRefusal;

    private final DeliveryChecker checker;
    private final AtomicBoolean closing = new AtomicBoolean();
    private final AtomicBoolean bootsRequested = new AtomicBoolean();
    private final Set<NodeId> approved = ConcurrentHashMap.newKeySet();
    private final AtomicReference<BooleanSupplier> isLastRunIntact =
            new AtomicReference<>(() -> true);
    private final Set<Thread> sending = ConcurrentHashMap.newKeySet();
    private volatile @Nullable EventLoop loop;

    Endpoint(HostIdentity identity, Transport transport, DeliveryChecker checker) {
        this.identity = identity;
        this.transport = transport;
        this.checker = checker;
    }

    void start(Peers peers) throws IOException {
        PeerResolver resolver =
                node -> {
                    checker.require(
                            !sending.contains(Thread.currentThread()),
                            "Transport.send must not block, so it must not call the PeerResolver");
                    return peers.resolver().resolve(node);
                };
        transport.start(identity, new Peers(peers.nodes(), resolver), this);
        loop = transport.loop();
    }

    /** Returns the queued envelope, or null if the transport refused it. */
    @Nullable Envelope send(NodeId to, Message message) {
        Envelope envelope = checker.register(identity, to, message);
        sending.add(Thread.currentThread());
        try {
            if (!transport.send(to, envelope)) {
                checker.rejected(envelope);
                return null;
            }
        } catch (RuntimeException e) {
            checker.sendFailure = e; // allowed: the message counts as lost
            return null;
        } finally {
            sending.remove(Thread.currentThread());
        }
        return envelope;
    }

    void close() {
        if (closing.compareAndSet(false, true)) {
            transport.close();
            closed.countDown();
        }
    }

    @Override
    public PeerBoots peerBoots() {
        checker.require(
                !bootsRequested.getAndSet(true), "Receiver.peerBoots must be called only once");
        return (peer, callback) -> {
            met.add(peer);
            boots.meet(
                    peer,
                    fault -> {
                        if (fault == null) {
                            approved.add(peer.node());
                        }
                        callback.accept(fault);
                    });
        };
    }

    @Override
    public void received(Envelope envelope) {
        onReceive.run();
        checkCall();
        checker.require(
                approved.contains(envelope.from().node()),
                "a peer must pass Receiver.peerBoots before its messages are delivered");
        inBatch = true;
        checker.received(identity.node(), envelope);
    }

    /** Each envelope has a group of its own, so a run has only one. */
    @Override
    public void receivedRun(List<Envelope> run) {
        checker.require(run.size() == 1, "a run must have one group, sender and type");
        List<Envelope> copy = List.copyOf(run);
        BooleanSupplier previous = isLastRunIntact.getAndSet(() -> copy.equals(run));
        checker.require(
                previous.getAsBoolean(), "the list of a run must not be changed afterwards");
        copy.forEach(this::received);
    }

    @Override
    public void endOfBatch() {
        checkCall();
        inBatch = false;
    }

    @Override
    public void connected(NodeId peer) {
        checkCall();
        connected.add(peer);
    }

    @Override
    public void disconnected(NodeId peer) {
        checkCall();
        connected.remove(peer);
    }

    @Override
    public void refused(@Nullable NodeId peer, Fault fault) {
        checkCall();
        sawRefusal = true;
    }

    @Override
    public void failed(Throwable cause) {
        checker.require(
                false, "the transport called Receiver.failed, which stops the host: " + cause);
    }

    private void checkCall() {
        checker.require(
                closed.getCount() > 0,
                "Transport.close must wait until the receiver is no longer being called");
        EventLoop shared = loop;
        checker.require(
                shared == null || closing.get() || shared.inLoop(),
                "the receiver must be called on Transport.loop");
    }
}
