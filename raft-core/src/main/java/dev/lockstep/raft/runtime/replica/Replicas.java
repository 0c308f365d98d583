package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogRoom;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.PeerDelays;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Holds the replicas of one core loop, and notifies them of changes in free space and connectivity.
 * Confined to that loop unless noted.
 */
public final class Replicas {
    private static final Logger LOG = Loggers.of(Replicas.class);

    /** The heartbeats and elections of fewer groups cannot keep a loop overloaded. */
    private static final int MANY = 32;

    private final CoreLoop loop;
    private final Map<Long, Replica> byKey = new LinkedHashMap<>();
    private LogRoom space = LogRoom.ENOUGH;
    private @Nullable Fault diskFull;

    /** Read by any thread. */
    private final Map<NodeId, Boolean> connections = new ConcurrentSkipListMap<>();

    private final PeerDelays delays = new PeerDelays(connections);
    private final Map<NodeId, Long> connectedNanos = new HashMap<>();

    /** Incremented on every connection event. */
    private int connectionVersion;

    Replicas(CoreLoop loop) {
        this.loop = loop;
    }

    /** Returns the replica with the group key, or null if it is not open on this loop. */
    public @Nullable Replica get(long group) {
        return byKey.get(group);
    }

    /** Returns whether this loop has enough groups to need protection from election storms. */
    boolean areMany() {
        return byKey.size() >= MANY;
    }

    PeerDelays delays() {
        return delays;
    }

    void add(Replica replica) {
        byKey.put(replica.handle().group().key(), replica);
        loop.owners().put(replica.handle().group().key(), replica.handle().turn());
        if (space != LogRoom.ENOUGH) {
            replica.spaceChanged(space, diskFull);
        }
        HostIdentity self = loop.failureDetector().identity();
        if (self.wasClearedRecently()) {
            replica.step(new Event.DirectoryCleared(self.node()));
        }
        connections.forEach(
                (peer, connected) -> {
                    // Bootstrap must also know the connected peers, because a silent one may hold
                    // an existing replica.
                    if (!connected || replica.core().role() == Role.FOUNDING) {
                        replica.connection(peer, connected);
                    }
                });
    }

    void remove(Replica replica) {
        byKey.remove(replica.handle().group().key(), replica);
        loop.owners().remove(replica.handle().group().key(), replica.handle().turn());
    }

    /**
     * Reports a change in the log's free space.
     *
     * @param cause the fault if the disk is full, otherwise null
     */
    public void spaceChanged(LogRoom now, @Nullable Fault cause) {
        space = now;
        diskFull = cause;
        for (Replica replica : byKey.values()) {
            replica.handle().turn().add(() -> replica.spaceChanged(now, cause));
        }
    }

    /** Requests a snapshot of a group whose entries prevent the log from reclaiming space. */
    public void compact(GroupId group) {
        Replica replica = byKey.get(group.key());
        if (replica != null) {
            replica.step(new Event.Snapshots(new SnapshotEvent.LogNearLimit()));
        } else {
            loop.log(group, new GroupView())
                    .warn(
                            LOG,
                            "Group {} is not open on this host, and its entries "
                                    + "prevent log space from being reclaimed. Open the group "
                                    + "or remove it from this host",
                            group);
        }
    }

    /** Halts all replicas after a storage failure. */
    public void fail(Fault fault) {
        byKey.values()
                .forEach(
                        each -> each.handle().turn().add(() -> each.step(new Event.Failed(fault))));
    }

    /** Reports a connection event. Most quiescent replicas learn of it only when they wake. */
    public void connection(NodeId peer, boolean connected) {
        connections.put(peer, connected);
        delays.forget(peer);
        if (connected) {
            connectedNanos.put(peer, loop.clock().nanoTime());
        }
        connectionVersion++;
        for (Replica replica : byKey.values()) {
            if (replica.quiescence().needsEvent(peer, connected)) {
                replica.handle()
                        .turn()
                        .add(() -> replica.quiescence().connectionChanged(peer, connected));
            }
        }
    }

    /** Reports that a peer may lack entries that it acknowledged. */
    public void directoryCleared(NodeId peer) {
        Event event = new Event.DirectoryCleared(peer);
        for (Replica replica : byKey.values()) {
            if (replica.core().role() == Role.LEADER) {
                replica.handle().turn().add(() -> replica.step(event));
            }
        }
    }

    /** Reports a peer's closed port to its active followers, and to groups with witnesses. */
    public void notListening(NodeId peer) {
        Event event = new Event.NotListening(peer);
        for (Replica replica : byKey.values()) {
            ReplicaId leader = replica.core().leader();
            boolean follows = leader != null && leader.node().equals(peer);
            if ((follows && !replica.core().isQuiescent())
                    || replica.core().isFullVoterWithWitnesses()) {
                replica.handle().turn().add(() -> replica.step(event));
            }
        }
    }

    /** Returns whether a connection to the peer was established at or after the given time. */
    boolean hasConnectedSince(NodeId peer, long nanos) {
        return connectedNanos.getOrDefault(peer, Long.MIN_VALUE) >= nanos;
    }

    /** Returns a counter that changes with every connection event. */
    int connectionVersion() {
        return connectionVersion;
    }

    /** Returns whether each peer that the transport has reported is connected. */
    Map<NodeId, Boolean> connections() {
        return connections;
    }

    /** Returns the connected peers, sorted. Thread-safe. */
    public List<NodeId> connectedPeers() {
        return connections.entrySet().stream()
                .filter(Map.Entry::getValue)
                .map(Map.Entry::getKey)
                .toList();
    }
}
