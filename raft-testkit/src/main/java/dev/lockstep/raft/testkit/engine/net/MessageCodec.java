package dev.lockstep.raft.testkit.engine.net;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;

/** Transforms messages in transit, typically by a round trip through the production codec. */
@FunctionalInterface
public interface MessageCodec {
    /** Delivers the sent object itself, which is safe because messages are immutable. */
    MessageCodec BY_REFERENCE = (envelope, to) -> envelope;

    /**
     * Encodes a message as its sender would and decodes it as host {@code to} would. The result
     * must equal the input.
     */
    Envelope roundTrip(Envelope envelope, NodeId to);
}
