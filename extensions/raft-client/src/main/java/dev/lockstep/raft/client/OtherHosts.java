package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Tells a client where else to look for a group that this host cannot serve. Runs on the loop. */
final class OtherHosts {
    private final RaftHost host;

    /** Kept for one tick, because reading the host's status visits every group. */
    private @Nullable List<NodeId> connected;

    OtherHosts(RaftHost host) {
        this.host = host;
    }

    void tick() {
        connected = null;
    }

    /**
     * Returns the addresses of the connected hosts, without the given ones. In a large cluster it
     * returns a new sample each time, so a client that keeps asking hears of all hosts.
     */
    List<Address> except(List<Address> known) {
        if (connected == null) {
            connected = host.status().connectedPeers();
        }
        List<Address> others = new ArrayList<>();
        for (NodeId node : connected) {
            Address address = ServedGroup.addressOf(host, node);
            if (address != null && !known.contains(address)) {
                others.add(address);
            }
        }
        Collections.shuffle(others);
        return others.subList(0, Math.min(others.size(), Response.View.MAX_REFERRALS));
    }
}
