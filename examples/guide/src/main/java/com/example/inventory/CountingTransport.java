package com.example.inventory;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Counts the messages that another transport refuses. */
record CountingTransport(Transport delegate, LongAdder rejected) implements Transport {
    @Override
    public void start(HostIdentity identity, Peers peers, Receiver receiver) throws IOException {
        delegate.start(identity, peers, receiver);
    }

    @Override
    public boolean send(NodeId to, Envelope envelope) {
        boolean queued = delegate.send(to, envelope);
        if (!queued) {
            rejected.increment();
        }
        return queued;
    }

    @Override
    public void flush() {
        delegate.flush();
    }

    @Override
    public @Nullable EventLoop loop() {
        return delegate.loop();
    }

    @Override
    public long maxMessageBytes() {
        return delegate.maxMessageBytes();
    }

    @Override
    public boolean connectUnlisted(NodeId node) {
        return delegate.connectUnlisted(node);
    }

    @Override
    public List<X509Certificate> certificateChain() {
        return delegate.certificateChain();
    }

    @Override
    public List<X509Certificate> trustedAuthorities() {
        return delegate.trustedAuthorities();
    }

    @Override
    public List<HostFinding> findings() {
        return delegate.findings();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
