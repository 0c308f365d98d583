package dev.lockstep.raft.transport.netty.codec;

import com.google.protobuf.WireFormat;
import dev.lockstep.raft.transport.netty.format.FrameInput;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * Adds and verifies the checksum of a handshake frame. It is a protobuf field, so a host that does
 * not know it can still read the frame.
 */
public final class HandshakeChecksum {
    private static final byte TAG =
            Wire.Frame.CHECKSUM_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_FIXED32;
    private static final int FIELD_BYTES = 1 + Integer.BYTES;

    private HandshakeChecksum() {}

    /** Returns a copy of a length-prefixed frame that ends with its checksum. */
    public static byte[] append(byte[] frame) {
        int length = frame.length - FrameEncoder.HEADER_BYTES;
        return ByteBuffer.allocate(frame.length + FIELD_BYTES)
                .putInt(length + FIELD_BYTES)
                .put(frame, FrameEncoder.HEADER_BYTES, length)
                .put(TAG)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(checksum(frame, FrameEncoder.HEADER_BYTES, length))
                .array();
    }

    /**
     * Verifies the checksum of an unread frame, and leaves the frame unread.
     *
     * @return whether the frame has a checksum
     * @throws ChecksumException if the checksum is wrong, or if another field has taken its place
     * @throws IOException if the frame is malformed
     */
    public static boolean verify(FrameInput frame) throws IOException {
        int length = frame.limit();
        int fields = 0;
        int tag = frame.readTag();
        while (tag != 0 && tag != TAG) {
            fields++;
            frame.skipField();
            tag = frame.readTag();
        }
        if (tag != TAG && fields > 1) {
            throw new ChecksumException("an unknown field in place of the handshake checksum");
        }
        if (tag == TAG
                && frame.rest().readFixed32() != checksum(frame.array(), 0, length - FIELD_BYTES)) {
            throw new ChecksumException("wrong handshake checksum");
        }
        frame.reset(length);
        return tag == TAG;
    }

    private static int checksum(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
