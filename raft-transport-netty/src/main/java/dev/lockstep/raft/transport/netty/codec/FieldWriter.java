package dev.lockstep.raft.transport.netty.codec;

import com.google.protobuf.WireFormat;
import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;

/** Writes fields directly into the outgoing buffer, so that a payload is copied only once. */
final class FieldWriter implements FieldSink {
    private static final ByteBuffer NOWHERE = ByteBuffer.allocate(0);

    /** A tag and a varint. */
    private static final int MAX_FIELD_BYTES = 15;

    /** Collects small fields, because writing to a direct buffer is costly per call. */
    private final byte[] pending = new byte[256];

    private int pendingBytes;
    private ByteBuffer out = NOWHERE;

    /** Sets the destination, which must be big-endian. */
    void to(ByteBuffer target) {
        out = target;
        pendingBytes = 0;
    }

    void done() {
        flush();
        assert !out.hasRemaining() : out.remaining() + " bytes were measured but not written";
        out = NOWHERE;
    }

    @Override
    public void varint(int field, long value) {
        if (value != 0) {
            tag(field, WireFormat.WIRETYPE_VARINT);
            number(value);
        }
    }

    @Override
    public void fixed64(int field, long value) {
        if (value != 0) {
            tag(field, WireFormat.WIRETYPE_FIXED64);
            flush();
            // The buffer belongs to Netty, which expects it to stay big-endian.
            out.putLong(Long.reverseBytes(value));
        }
    }

    @Override
    public void payload(int field, Payload value) {
        if (value.size() != 0) {
            tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            number(value.size());
            raw(value);
        }
    }

    @Override
    public void nested(int field, int size) {
        tag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        number(size);
    }

    @Override
    public void raw(Payload fields) {
        flush();
        fields.writeTo(out);
    }

    private void tag(int field, int type) {
        if (pendingBytes > pending.length - MAX_FIELD_BYTES) {
            flush();
        }
        number((long) field << 3 | type);
    }

    private void number(long value) {
        long rest = value;
        int at = pendingBytes;
        while ((rest & ~0x7FL) != 0) {
            pending[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        pending[at] = (byte) rest;
        pendingBytes = at + 1;
    }

    private void flush() {
        out.put(pending, 0, pendingBytes);
        pendingBytes = 0;
    }
}
