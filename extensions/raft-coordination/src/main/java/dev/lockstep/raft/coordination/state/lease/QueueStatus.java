package dev.lockstep.raft.coordination.state.lease;

import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;

/** The number of held permits of a queue, and the token and label of its oldest holder. */
public record QueueStatus(int held, long token, String label) {
    static final QueueStatus FREE = new QueueStatus(0, 0, "");

    public static QueueStatus decode(Payload payload) {
        return Wire.decode(
                payload, in -> new QueueStatus(in.readInt(), in.readLong(), in.readUTF()));
    }

    Payload encode() {
        return Wire.encode(
                out -> {
                    out.writeInt(held);
                    out.writeLong(token);
                    out.writeUTF(label);
                });
    }
}
