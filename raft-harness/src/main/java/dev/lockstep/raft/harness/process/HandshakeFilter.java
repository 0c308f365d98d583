package dev.lockstep.raft.harness.process;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * Removes the addresses from Lockstep's plaintext handshake.
 *
 * <p>A {@code Hello} advertises the sender's real port, and a {@code HelloAck} lists the proxies of
 * the sender's links. A host dials those addresses when the configured one fails, and would thereby
 * bypass every partition. The field numbers are those of {@code lockstep.proto}.
 */
final class HandshakeFilter {
    private static final byte[] MAGIC = "LOCKSTEP".getBytes(StandardCharsets.US_ASCII);
    private static final int MAX_FRAME_BYTES = 4096;
    private static final int HELLO = 1;
    private static final int HELLO_PLACE = 7;
    private static final int HELLO_ACK = 2;
    private static final int HELLO_ACK_OTHERS = 4;
    private static final int CHECKSUM_TAG = 9 << 3 | 5;

    private volatile boolean recognized;

    /** Reads the dialing side's first bytes, and returns the bytes to forward in their place. */
    byte[] request(InputStream in) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (byte expected : MAGIC) {
            byte next = new DataInputStream(in).readByte();
            out.write(next);
            if (next != expected) {
                return out.toByteArray();
            }
        }
        recognized = true;
        out.write(frame(in, HELLO, HELLO_PLACE));
        return out.toByteArray();
    }

    /** Reads the accepting side's first bytes, and returns the bytes to forward in their place. */
    byte[] response(InputStream in) throws IOException {
        byte first = new DataInputStream(in).readByte();
        if (!recognized) {
            return new byte[] {first};
        }
        PushbackInputStream whole = new PushbackInputStream(in);
        whole.unread(first);
        return frame(whole, HELLO_ACK, HELLO_ACK_OTHERS);
    }

    private static byte[] frame(InputStream in, int kind, int field) throws IOException {
        DataInputStream data = new DataInputStream(in);
        int length = data.readInt();
        if (length < 1 || length > MAX_FRAME_BYTES) {
            throw new IOException("invalid handshake frame length: " + length);
        }
        byte[] frame = new byte[length];
        data.readFully(frame);
        try {
            byte[] kept = without(frame, kind, field);
            return ByteBuffer.allocate(Integer.BYTES + kept.length)
                    .putInt(kept.length)
                    .put(kept)
                    .array();
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new IOException("malformed handshake frame", e);
        }
    }

    private static byte[] without(byte[] bytes, int kind, int field) {
        ByteBuffer frame = ByteBuffer.wrap(bytes);
        int frameTag = varint(frame);
        if (frameTag >>> 3 != kind) {
            return bytes; // a refusal
        }
        int length = varint(frame);
        frame.limit(frame.position() + length);
        ByteArrayOutputStream kept = new ByteArrayOutputStream();
        while (frame.hasRemaining()) {
            int start = frame.position();
            if (skipField(frame) != field) {
                kept.write(bytes, start, frame.position() - start);
            }
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(frameTag);
        int size = kept.size();
        for (; size > 0x7f; size >>>= 7) {
            out.write(size | 0x80);
        }
        out.write(size);
        out.writeBytes(kept.toByteArray());
        frame.limit(bytes.length);
        boolean hasChecksum = frame.hasRemaining() && varint(frame) == CHECKSUM_TAG;
        return hasChecksum ? withChecksum(out.toByteArray()) : out.toByteArray();
    }

    /** Without this field the hosts would send no checksums, unlike in production. */
    private static byte[] withChecksum(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame);
        return ByteBuffer.allocate(frame.length + 1 + Integer.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(frame)
                .put((byte) CHECKSUM_TAG)
                .putInt((int) crc.getValue())
                .array();
    }

    /** Skips one protobuf field and returns its number. */
    private static int skipField(ByteBuffer in) {
        int tag = varint(in);
        int bytes =
                switch (tag & 7) {
                    case 0 -> {
                        varint(in);
                        yield 0;
                    }
                    case 1 -> Long.BYTES;
                    case 2 -> varint(in);
                    case 5 -> Integer.BYTES;
                    default ->
                            throw new IllegalArgumentException("unknown wire type in tag " + tag);
                };
        in.position(in.position() + bytes);
        return tag >>> 3;
    }

    /** Reads a varint and returns its low 31 bits. */
    private static int varint(ByteBuffer in) {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = in.get();
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return (int) (value & Integer.MAX_VALUE);
            }
        }
    }
}
