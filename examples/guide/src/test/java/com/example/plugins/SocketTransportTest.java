package com.example.plugins;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.testkit.contract.TransportContract;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class SocketTransportTest extends TransportContract {
    @Override
    protected Transport transport(ClusterId cluster, NodeId node) {
        return new SocketTransport();
    }
}
