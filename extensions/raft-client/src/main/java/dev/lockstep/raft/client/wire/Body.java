package dev.lockstep.raft.client.wire;

import io.netty.buffer.ByteBuf;

/** The part of a frame after its length and request ID. */
public interface Body {
    /** Writes the type byte and the fields. */
    void writeTo(ByteBuf out);

    /** Returns the approximate size of the application data in this message. */
    default long dataBytes() {
        return 0;
    }
}
