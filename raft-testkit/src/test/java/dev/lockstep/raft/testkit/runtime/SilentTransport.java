package dev.lockstep.raft.testkit.runtime;

import dev.lockstep.raft.message.AttributesReply;
import dev.lockstep.raft.message.RequestChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;

/** Answers no request for attributes, and lets no change await a comparison, like release 0.1. */
public record SilentTransport(Transport carrier) implements Transport {
    @Override
    public void start(HostIdentity identity, Peers peers, Receiver receiver) throws IOException {
        carrier.start(identity, peers, receiver);
    }

    @Override
    public EventLoop loop() {
        return carrier.loop();
    }

    @Override
    public boolean send(NodeId to, Envelope envelope) {
        if (envelope.message() instanceof RequestChange request) {
            var plain = new RequestChange(request.id() & Long.MAX_VALUE, request.change());
            return carrier.send(to, new Envelope(envelope.group(), envelope.from(), plain));
        }
        return envelope.message() instanceof AttributesReply || carrier.send(to, envelope);
    }

    @Override
    public void flush() {
        carrier.flush();
    }

    @Override
    public void close() {
        carrier.close();
    }
}
