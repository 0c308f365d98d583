package dev.lockstep.raft.transport.netty.codec;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Reads the blocks of a {@link BlockEncoder}, and withholds each until it is verified. It keeps a
 * heap array of the largest block's size, and no buffer that must be released. Not thread-safe.
 */
public final class BlockDecoder {
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer header = ByteBuffer.allocate(BlockEncoder.HEADER_BYTES);
    private ByteBuffer content = ByteBuffer.allocate(0);

    /**
     * Consumes input up to the end of the next block.
     *
     * @return the block's content, valid until the next call; empty if the block is incomplete
     * @throws ChecksumException if the block is corrupt, after which the decoder is unusable
     */
    public ByteBuf read(ByteBuf in) throws ChecksumException {
        if (header.hasRemaining()) {
            if (!fill(header, in)) {
                return Unpooled.EMPTY_BUFFER;
            }
            startContent();
        }
        if (!fill(content, in)) {
            return Unpooled.EMPTY_BUFFER;
        }
        crc.update(content.array(), 0, content.limit());
        if ((int) crc.getValue() != header.getInt(2 * Integer.BYTES)) {
            throw new ChecksumException("wrong block checksum");
        }
        header.clear();
        return Unpooled.wrappedBuffer(content.array()).writerIndex(content.limit());
    }

    private void startContent() throws ChecksumException {
        int length = header.getInt(Integer.BYTES);
        if (header.getInt(0) != ~length || length < 0 || length > BlockEncoder.MAX_CONTENT_BYTES) {
            throw new ChecksumException("invalid block length");
        }
        if (content.capacity() < length) {
            content = ByteBuffer.allocate(length);
        }
        content.clear().limit(length);
    }

    /** Moves as many bytes as fit, and returns whether the target is full. */
    private static boolean fill(ByteBuffer target, ByteBuf in) {
        int size = Math.min(target.remaining(), in.readableBytes());
        in.readBytes(target.array(), target.arrayOffset() + target.position(), size);
        return !target.position(target.position() + size).hasRemaining();
    }
}
