package dev.lockstep.raft.transport.netty.codec;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.util.zip.CRC32C;

/**
 * Sends each write to a plaintext connection as one checksummed block, without copying it.
 *
 * <p>The checksum covers the content of all blocks so far, so it also detects a block that was
 * lost, repeated or reordered. The header holds the length twice, so that a receiver does not wait
 * for bytes that a corrupt length announces. It starts with the complement, which is no valid frame
 * length, so that a block is never read as a frame.
 */
public final class BlockEncoder extends ChannelOutboundHandlerAdapter {
    /** The most bytes in one write. This limit is part of the wire format. */
    public static final int MAX_CONTENT_BYTES = 128 * 1024;

    static final int HEADER_BYTES = 3 * Integer.BYTES;

    private final CRC32C crc = new CRC32C();

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the receiver detects a missing header
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        ByteBuf content = (ByteBuf) message;
        try {
            ctx.write(header(ctx, content));
        } catch (RuntimeException | Error e) {
            content.release();
            throw e;
        }
        ctx.write(content, promise);
    }

    private ByteBuf header(ChannelHandlerContext ctx, ByteBuf content) {
        int length = content.readableBytes();
        if (length > MAX_CONTENT_BYTES) {
            throw new IllegalArgumentException("a write of " + length + " bytes exceeds a block");
        }
        crc.update(content.nioBuffer());
        return ctx.alloc()
                .ioBuffer(HEADER_BYTES)
                .writeInt(~length)
                .writeInt(length)
                .writeInt((int) crc.getValue());
    }
}
