package dev.lockstep.raft.transport.netty.format;

import com.google.protobuf.WireFormat;
import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.util.Arrays;

/**
 * Reads a message of numeric fields and at most one length-delimited field, and skips unknown tags.
 * Reusable: the accessors return the values of the last {@link #read}.
 */
final class FieldReader {
    private final int[] tags;
    private final long[] values;
    private Payload payload = Payload.EMPTY;

    /**
     * @param types the wire types of the fields 1, 2, …
     */
    FieldReader(int... types) {
        tags = new int[types.length + 1];
        values = new long[types.length + 1];
        for (int i = 0; i < types.length; i++) {
            tags[i + 1] = i + 1 << 3 | types[i];
        }
    }

    /** Reads to the current limit of {@code in}. */
    void read(FrameInput in) throws IOException {
        Arrays.fill(values, 0);
        payload = Payload.EMPTY;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int field = tag >>> 3;
            if (field >= tags.length || tags[field] != tag) {
                in.skipField();
                continue;
            }
            switch (tag & 7) {
                case WireFormat.WIRETYPE_VARINT -> values[field] = in.readVarint();
                case WireFormat.WIRETYPE_FIXED64 -> values[field] = in.readFixed64();
                default -> payload = in.readPayload();
            }
        }
    }

    long number(int field) {
        return values[field];
    }

    boolean flag(int field) {
        return values[field] != 0;
    }

    Payload payload() {
        return payload;
    }
}
