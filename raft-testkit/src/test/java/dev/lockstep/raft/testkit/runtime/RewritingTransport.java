package dev.lockstep.raft.testkit.runtime;

import dev.lockstep.raft.message.AttributesReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.util.function.UnaryOperator;

/** Replaces each outgoing message, or loses it if the function returns null. */
public record RewritingTransport(Transport carrier, UnaryOperator<Message> rewrite)
        implements Transport {
    /** Answers no request for attributes, and lets no change await a comparison. */
    public static Message withoutOptionalContent(Message message) {
        if (message instanceof RequestChange request) {
            return new RequestChange(request.id() & Long.MAX_VALUE, request.change());
        }
        return message instanceof AttributesReply ? null : message;
    }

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
        Message message = rewrite.apply(envelope.message());
        return message == null
                || carrier.send(to, new Envelope(envelope.group(), envelope.from(), message));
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
