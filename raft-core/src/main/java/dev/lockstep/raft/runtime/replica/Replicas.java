package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.LogRoom;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Holds the replicas of one core loop, and notifies them of changes in free space and connectivity.
 * Confined to that loop unless noted.
 */
public final class Replicas {
    private static final Logger LOG = Loggers.of(Replicas.class);

    private final CoreLoop loop;
    private final Map<Long, Replica> byKey = new LinkedHashMap<>();
    private LogRoom space = LogRoom.ENOUGH;
    private @Nullable Fault diskFull;

    public Replicas(CoreLoop loop) {
        this.loop = loop;
    }

    public CoreLoop loop() {
        return loop;
    }

    /** Runs an action on this loop. Thread-safe. */
    public void post(Consumer<Replicas> action) {
        loop.post(() -> action.accept(this));
    }

    /** Returns the replica with the group key, or null if it is not open on this loop. */
    public @Nullable Replica get(long group) {
        return byKey.get(group);
    }

    public void add(Replica replica) {
        byKey.put(replica.context().group().key(), replica);
        loop.register(replica.context().group().key(), replica.context().turn());
        if (space != LogRoom.ENOUGH) {
            replica.spaceChanged(space, diskFull);
        }
        HostIdentity self = loop.failureDetector().identity();
        if (self.wasClearedRecently()) {
            replica.step(new Event.DirectoryCleared(self.node()));
        }
        loop.peers()
                .states()
                .forEach(
                        (peer, connected) -> {
                            // Bootstrap must also know the connected peers, because a silent one
                            // may hold
                            // an existing replica.
                            if (!connected || replica.core().role() == Role.FOUNDING) {
                                replica.connection(peer, connected);
                            }
                        });
    }

    public void remove(Replica replica) {
        byKey.remove(replica.context().group().key(), replica);
        loop.unregister(replica.context().group().key(), replica.context().turn());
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
            replica.context().turn().add(() -> replica.spaceChanged(now, cause));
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
                        each ->
                                each.context()
                                        .turn()
                                        .add(() -> each.step(new Event.Failed(fault))));
    }

    /** Reports a connection event. Most quiescent replicas learn of it only when they wake. */
    public void connection(NodeId peer, boolean connected) {
        loop.peers().changed(peer, connected, loop.clock().nanoTime());
        for (Replica replica : byKey.values()) {
            if (replica.quiescence().needsEvent(peer, connected)) {
                replica.context()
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
                replica.context().turn().add(() -> replica.step(event));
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
                replica.context().turn().add(() -> replica.step(event));
            }
        }
    }
}
