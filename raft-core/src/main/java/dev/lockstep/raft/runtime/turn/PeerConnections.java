package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.liveness.PeerDelays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * What one core loop knows of the connections to other hosts. Confined to that loop unless noted.
 */
public final class PeerConnections {
    /** Read by any thread. */
    private final Map<NodeId, Boolean> states = new ConcurrentSkipListMap<>();

    private final PeerDelays delays = new PeerDelays(states);
    private final Map<NodeId, Long> connectedNanos = new HashMap<>();
    private int version;

    public void changed(NodeId peer, boolean connected, long nowNanos) {
        states.put(peer, connected);
        delays.forget(peer);
        if (connected) {
            connectedNanos.put(peer, nowNanos);
        }
        version++;
    }

    /** Returns whether each peer that the transport has reported is connected. */
    public Map<NodeId, Boolean> states() {
        return states;
    }

    /** Returns the connected peers, sorted. Thread-safe. */
    public List<NodeId> connected() {
        return states.entrySet().stream()
                .filter(Map.Entry::getValue)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns whether a connection to the peer was established at or after the given time. */
    public boolean hasConnectedSince(NodeId peer, long nanos) {
        return connectedNanos.getOrDefault(peer, Long.MIN_VALUE) >= nanos;
    }

    /** Returns a counter that changes with every connection event. */
    int version() {
        return version;
    }

    PeerDelays delays() {
        return delays;
    }
}
