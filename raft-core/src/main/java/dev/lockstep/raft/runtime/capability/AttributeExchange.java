package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.message.AttributesReply;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.options.PeerTimeouts;
import dev.lockstep.raft.runtime.peer.PeerRequest;
import dev.lockstep.raft.runtime.peer.PeerRequestFormat;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.HostIdentity;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Exchanges attributes with every connected host.
 *
 * <p>Attributes are pulled, and only the reply to the latest request counts. A delayed message
 * therefore cannot restore an older value or one from an earlier boot. A host announces a change by
 * sending a request itself: the new version in it makes the peer ask back. Requests are retried
 * until they get a response or the connection ends.
 *
 * <p>The {@linkplain HostCapabilities capabilities} among the attributes go to a {@link
 * CapabilityTable}, and each reply relays that table's observations.
 *
 * <p>The public methods are thread-safe. The others are confined to the first core loop.
 */
public final class AttributeExchange {
    private static final long NO_GROUP = 0;
    private static final long NONE = 0;

    /** The version of a host that is shutting down. All others are odd. */
    private static final long STOPPING = 2;

    static final String TIMEOUTS = "lockstep.election-timeouts";
    private static final long FIRST_RETRY_NANOS = Duration.ofMillis(100).toNanos();

    /** A custom transport may drop every request, and cannot be told from a lossy link. */
    private static final long MAX_RETRY_NANOS = Duration.ofMinutes(1).toNanos();

    /** Beyond this number, each new peer evicts a disconnected one. */
    private static final int MAX_PEERS = 1024;

    /**
     * The retry delay grows by only this fraction, so that a few lost requests cost little time.
     */
    private static final int BACKOFF_DIVISOR = 4;

    private final CoreLoop loop;
    private final ReplicaId self;
    private final SplittableRandom ids;
    private final Map<NodeId, Peer> peers = new ConcurrentSkipListMap<>();
    private final CapabilityTable table;
    private final CapabilityRecorder recorder;
    private volatile HostAttributes own;
    private long version;
    private boolean relayScheduled;
    private volatile String ownTimeouts = "";
    private Set<String> peerTimeouts = Set.of();
    private volatile Consumer<PeerTimeouts> timeoutsListener = unused -> {};
    private final List<Runnable> watchers = new CopyOnWriteArrayList<>();

    private static final class Peer {
        final NodeId node;
        volatile Map<String, String> attributes = Map.of();

        String timeouts = "";
        boolean connected;
        long connections;
        long announcedVersion = NONE;
        long pendingRequest = NONE;

        Peer(NodeId node) {
            this.node = node;
        }
    }

    public AttributeExchange(
            CoreLoop loop,
            HostIdentity identity,
            HostAttributes initial,
            CapabilityTable table,
            CapabilityRecorder recorder) {
        this.loop = loop;
        this.table = table;
        this.recorder = recorder;
        this.self = new ReplicaId(identity.node(), identity.incarnation());
        this.ids = new SplittableRandom(identity.bootNonce() ^ identity.incarnation().hashCode());
        this.own = initial;
        this.version = nextId();
        updateOwnCapabilities();
    }

    /** Sets one of this host's attributes, or removes it if the value is empty. */
    public void advertise(String key, String value) {
        if (update(key, value)) {
            loop.post(this::announce);
        }
    }

    /** Advertises the current memory budget, from which leaders derive quotas. */
    public void memoryChanged() {
        updateOwnCapabilities();
        loop.post(this::announce);
    }

    /** Advertises the result of {@link PeerTimeouts#describe}. Called by one thread at a time. */
    public void advertiseTimeouts(String text) {
        if (!text.equals(ownTimeouts)) {
            ownTimeouts = text;
            loop.post(this::announce);
        }
    }

    /** Advertises the members of its groups that this host could not dial after a restart. */
    public synchronized void advertiseUnresolved(Set<NodeId> nodes) {
        Set<String> names = new TreeSet<>();
        nodes.forEach(node -> names.add(node.value()));
        if (!names.equals(table.own().unresolved())) {
            table.setOwn(table.own().withUnresolved(names));
            loop.post(this::announce);
        }
    }

    /** Sets the listener for the connected hosts' timeouts, before the transport starts. */
    public void onPeerTimeouts(Consumer<PeerTimeouts> listener) {
        timeoutsListener = listener;
    }

    /** Adds a task that the first core loop runs when a peer has sent other attributes. */
    public void watch(Runnable watcher) {
        watchers.add(watcher);
    }

    private void reviewTimeouts() {
        Set<String> now =
                peers.values().stream()
                        .filter(peer -> peer.connected)
                        .map(peer -> peer.timeouts)
                        .collect(Collectors.toSet());
        if (!now.equals(peerTimeouts)) {
            peerTimeouts = now;
            timeoutsListener.accept(new PeerTimeouts(now));
        }
    }

    /**
     * Advertises and records this host's {@link AdvertisedSchemas}. Runs on the first core loop.
     */
    void advertiseSchemas(String text) {
        if (updateSchemas(text)) {
            observationsChanged(); // the record holds this host's schemas too
            announce();
        }
    }

    private synchronized boolean updateSchemas(String text) {
        HostCapabilities before = table.own();
        table.setOwn(before.withSchemas(text));
        return !text.equals(before.schemas());
    }

    private synchronized boolean update(String key, String value) {
        HostAttributes before = own;
        own = before.with(key, value);
        updateOwnCapabilities();
        return !own.values().equals(before.values());
    }

    private synchronized void updateOwnCapabilities() {
        table.setOwn(
                HostCapabilities.of(
                                own, MemberCapabilities.CURRENT_LEVEL, loop.budget().limitBytes())
                        .withSchemas(table.own().schemas())
                        .withUnresolved(table.own().unresolved()));
    }

    /** Returns the known attributes of a host, which may be this one. */
    public Map<String, String> of(NodeId node) {
        if (node.equals(self.node())) {
            return own.values();
        }
        Peer peer = peers.get(node);
        return peer == null ? Map.of() : peer.attributes;
    }

    public CapabilityTable capabilities() {
        return table;
    }

    /** Tells the peers that this host is shutting down, so that their logs can say so. */
    public void announceShutdown() {
        loop.hostLog().stopping(self.node(), true);
        loop.post(this::announce);
    }

    private void announce() {
        version = loop.hostLog().isStopping(self.node()) ? STOPPING : nextId();
        peers.values().forEach(this::request);
    }

    public void connected(NodeId node) {
        Peer peer = peer(node);
        peer.connected = true;
        peer.attributes = Map.of(); // it may have restarted, with other attributes
        peer.timeouts = "";
        reviewTimeouts();
        table.forgetConnection(node);
        request(peer);
        long connection = ++peer.connections;
        after(
                loop.failureDetector().electionTimeoutNanos(),
                () -> {
                    if (peer.connected
                            && peer.connections == connection
                            && !table.hasAnswered(node)) {
                        observe(node, HostCapabilities.NONE);
                    }
                });
    }

    public void disconnected(NodeId node) {
        Peer peer = peer(node);
        peer.connected = false;
        reviewTimeouts();
        peer.pendingRequest = NONE;
        table.forgetConnection(node);
    }

    public void onRequest(NodeId from, PeerRequest.Attributes request) {
        Map<String, String> all = new TreeMap<>(own.values());
        all.putAll(table.own().values());
        all.putAll(table.export());
        if (!ownTimeouts.isEmpty()) {
            all.put(TIMEOUTS, ownTimeouts);
        }
        loop.send(from, self, NO_GROUP, new AttributesReply(request.id(), all));
        loop.hostLog().stopping(from, request.version() == STOPPING);
        Peer peer = peer(from);
        // A delayed request from before the peer's first announcement must not undo it.
        if (request.version() != NONE && request.version() != peer.announcedVersion) {
            peer.announcedVersion = request.version();
            request(peer);
        }
    }

    /** Returns whether the reply counts, because it answers the latest request. */
    public boolean onReply(NodeId from, long id, Map<String, String> attributes) {
        Peer peer = peer(from);
        if (peer.pendingRequest != NONE && id == peer.pendingRequest) {
            peer.pendingRequest = NONE;
            Map<String, String> visible = new TreeMap<>(attributes);
            peer.timeouts = Objects.requireNonNullElse(visible.remove(TIMEOUTS), "");
            reviewTimeouts();
            visible.keySet()
                    .removeIf(
                            key ->
                                    HostCapabilities.isHidden(key)
                                            || CapabilityTable.isObservation(key));
            boolean hasChanged = !visible.equals(peer.attributes);
            peer.attributes = Collections.unmodifiableMap(visible);
            if (table.merge(attributes)) {
                observationsChanged();
            }
            observe(from, HostCapabilities.in(attributes));
            if (hasChanged) {
                watchers.forEach(Runnable::run);
            }
            return true;
        }
        return false;
    }

    private void observe(NodeId node, HostCapabilities capabilities) {
        if (table.observe(node, capabilities, loop.clock().wallMillis())) {
            observationsChanged();
        }
    }

    /** The delay lets one announcement cover all hosts that connect at a start. */
    private void observationsChanged() {
        recorder.changed();
        if (!relayScheduled) {
            relayScheduled = true;
            after(
                    FIRST_RETRY_NANOS,
                    () -> {
                        relayScheduled = false;
                        announce();
                    });
        }
    }

    private void request(Peer peer) {
        if (peer.connected) {
            peer.pendingRequest = nextId();
            send(peer, peer.pendingRequest, FIRST_RETRY_NANOS);
        }
    }

    private void send(Peer peer, long id, long retryNanos) {
        if (peer.pendingRequest == id) {
            loop.send(
                    peer.node, self, NO_GROUP, new PeerRequest.Attributes(id, version).toMessage());
            long nextNanos = Math.min(retryNanos + retryNanos / BACKOFF_DIVISOR, MAX_RETRY_NANOS);
            after(retryNanos, () -> send(peer, id, nextNanos));
        }
    }

    private void after(long delayNanos, Runnable task) {
        loop.loop().at(loop.clock().nanoTime() + delayNanos, () -> loop.post(task));
    }

    private long nextId() {
        return PeerRequestFormat.attributesId(ids.nextLong());
    }

    private Peer peer(NodeId node) {
        if (!peers.containsKey(node) && peers.size() >= MAX_PEERS) {
            peers.values().stream()
                    .filter(peer -> !peer.connected)
                    .findFirst()
                    .ifPresent(peer -> peers.remove(peer.node));
        }
        return peers.computeIfAbsent(node, Peer::new);
    }
}
