package com.example.crash;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import org.jspecify.annotations.Nullable;

/** The transport of a single host, which needs no port. */
public final class NoNetwork implements Transport {
    @Override
    public void start(HostIdentity identity, Peers peers, Receiver receiver) {}

    @Override
    public @Nullable EventLoop loop() {
        return null;
    }

    @Override
    public boolean send(NodeId to, Envelope envelope) {
        return false;
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
