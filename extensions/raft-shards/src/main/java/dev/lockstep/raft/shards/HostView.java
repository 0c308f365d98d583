package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.ManagedGroups;
import dev.lockstep.raft.node.RaftHost;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The connected hosts and their advertisements at one moment. Reading it sends no message. */
final class HostView {
    private final RaftHost host;
    private final ShardNames names;
    private final Set<NodeId> connected;
    private final Map<NodeId, Optional<Advertisement>> decoded = new HashMap<>();

    HostView(RaftHost host, ManagedGroups managed, ShardNames names) {
        this.host = host;
        this.names = names;
        connected = new TreeSet<>(managed.connectedPeers());
        connected.add(host.identity().node());
    }

    /** Includes this host. */
    Set<NodeId> connected() {
        return connected;
    }

    /** Returns the advertisement of a connected host, whatever its shard count. */
    @Nullable Advertisement advertised(NodeId node) {
        return connected.contains(node)
                ? decoded.computeIfAbsent(node, this::decode).orElse(null)
                : null;
    }

    private Optional<Advertisement> decode(NodeId node) {
        return Optional.ofNullable(
                Advertisement.decode(host.attributes(node).get(names.attribute())));
    }

    /** Returns the advertisement of a connected host that runs the set with this host's count. */
    @Nullable Advertisement of(NodeId node) {
        Advertisement theirs = advertised(node);
        return theirs != null && theirs.count() == names.count() ? theirs : null;
    }

    /** Returns whether the host runs the set on the data directory that the layout lists. */
    boolean isAdmitted(NodeId node, Layout layout) {
        Advertisement theirs = of(node);
        return theirs != null && layout.admits(node, theirs.disk());
    }

    /** Returns whether a listed host has its replicas in a directory that a storage tool wrote. */
    boolean isRecovered(NodeId node, Layout layout) {
        Advertisement theirs = of(node);
        return theirs != null
                && theirs.votes()
                && layout.host(node) != null
                && !isAdmitted(node, layout);
    }

    /** Returns the advertisement of a host that knows the set to exist, or null. */
    @Nullable Advertisement anyWithData() {
        for (NodeId node : connected) {
            Advertisement theirs = advertised(node);
            if (theirs != null && theirs.hasData()) {
                return theirs;
            }
        }
        return null;
    }

    /** Returns whether both hosts name the same zone. */
    boolean shareZone(NodeId one, NodeId other) {
        return host.zone(one).isPresent() && host.zone(one).equals(host.zone(other));
    }

    /** Returns a host's entry for a layout, or null unless it runs the set. */
    Layout.@Nullable Host describe(NodeId node) {
        Advertisement theirs = of(node);
        return theirs == null
                ? null
                : new Layout.Host(node, host.zone(node).orElse(""), theirs.disk());
    }
}
