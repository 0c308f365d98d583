package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogRoom;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas of one loop, and what all of them are told: how much room the log has, and who is
 * connected. In that loop only, but for what says otherwise.
 */
final class Replicas {
    private static final Logger LOG = LoggerFactory.getLogger(Replicas.class);

    private final HostLoop host;
    private final Map<Long, Replica> byKey = new HashMap<>();
    private LogRoom room = LogRoom.ENOUGH;
    private @Nullable Fault diskFull;

    /** Read by any thread. */
    private final Map<NodeId, Boolean> connections = new ConcurrentSkipListMap<>();

    /** Counts what the transport told of connections. */
    private int connectionNews;

    Replicas(HostLoop host) {
        this.host = host;
    }

    /** Null when the group of that key isn't open in this loop. */
    @Nullable Replica get(long group) {
        return byKey.get(group);
    }

    void add(Replica replica) {
        byKey.put(replica.key(), replica);
        if (room != LogRoom.ENOUGH) {
            replica.roomChanged(room, diskFull);
        }
        connections.forEach(
                (peer, there) -> {
                    // Who founds a group must know whose silence means that it holds one.
                    if (!there || replica.core.role() == Role.FOUNDING) {
                        replica.connection(peer, there);
                    }
                });
    }

    void remove(Replica replica) {
        byKey.remove(replica.key(), replica);
        host.memory().closed(replica.entryMemory());
    }

    /**
     * There is another room for the log.
     *
     * @param why the disk takes no more; null when it does
     */
    void room(LogRoom now, @Nullable Fault why) {
        room = now;
        diskFull = why;
        for (Replica replica : byKey.values()) {
            replica.turn().add(() -> replica.roomChanged(now, why));
        }
    }

    /** The log needs this group's entries to be needed no more. */
    void compact(GroupId group) {
        Replica replica = byKey.get(group.key());
        if (replica != null) {
            replica.step(new Event.Snapshots(new SnapshotEvent.Crowded()));
        } else {
            host.log(group, new GroupView())
                    .warn(
                            LOG,
                            "Group {} isn't open on this host, and its entries keep the log from"
                                    + " being freed: open it, or remove it from this host",
                            group);
        }
    }

    /** The disk failed: no replica of this host can promise anything any more. */
    void fail(Fault fault) {
        byKey.values().forEach(each -> each.turn().add(() -> each.fail(fault)));
    }

    /** Who sleeps is told when it wakes. */
    void connection(NodeId peer, boolean there) {
        connections.put(peer, there);
        connectionNews++;
        for (Replica replica : byKey.values()) {
            if (replica.sleeper().hears(peer, there)) {
                replica.turn().add(() -> replica.sleeper().connectionChanged(peer, there));
            }
        }
    }

    /** Changes whenever the transport tells of a connection. */
    int connectionNews() {
        return connectionNews;
    }

    /** All whom the transport has told of, and whether they are connected. */
    Map<NodeId, Boolean> connections() {
        return connections;
    }

    /** In their order. Any thread may ask. */
    List<NodeId> connectedPeers() {
        return connections.entrySet().stream()
                .filter(Map.Entry::getValue)
                .map(Map.Entry::getKey)
                .toList();
    }
}
