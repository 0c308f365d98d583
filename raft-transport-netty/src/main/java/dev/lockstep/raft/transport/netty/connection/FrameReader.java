package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.Nullable;

/**
 * Splits a byte stream into frames, each prefixed with its unsigned 32-bit big-endian length. Each
 * frame is copied once, into its own array, however the stream is fragmented.
 */
abstract class FrameReader extends ChannelInboundHandlerAdapter {
    private final byte[] prefix;
    private int prefixSeen;
    private int header;
    private int headerSeen;
    private byte @Nullable [] body;
    private int bodySeen;
    private int maxBytes;
    private boolean stopped;

    /** Holds the size of a frame that has arrived in part; null until {@link #chargeTo}. */
    private MemoryBudget.@Nullable Account memory;

    /**
     * @param prefix the bytes that must precede the first frame
     * @param maxBytes the initial frame size limit
     */
    FrameReader(byte[] prefix, int maxBytes) {
        this.prefix = prefix;
        this.maxBytes = maxBytes;
    }

    /** Handles a complete frame, without its length prefix. The callee owns the array. */
    abstract void frame(ChannelHandlerContext ctx, byte[] frame);

    /** Handles a malformed frame or a wrong prefix. Must call {@link #stop}. */
    abstract void malformed(ChannelHandlerContext ctx, String why);

    /** Handles a frame length above the limit. Must call {@link #stop}. */
    abstract void oversize(ChannelHandlerContext ctx, long length, int limit);

    final void raiseLimit(int bytes) {
        maxBytes = bytes;
    }

    /** Charges partly received frames from now on. A stream has at most one, so it never waits. */
    final void chargeTo(MemoryBudget budget) {
        memory = budget.account(MemoryUse.INCOMING);
    }

    /** Discards all further input. */
    final void stop() {
        stopped = true;
        body = null;
        if (memory != null) {
            memory.close();
        }
    }

    final boolean isStopped() {
        return stopped;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            while (!stopped && in.isReadable()) {
                if (prefixSeen < prefix.length) {
                    readPrefix(ctx, in);
                } else if (body == null) {
                    readHeader(ctx, in);
                } else {
                    readBody(ctx, in, body);
                }
            }
        } finally {
            in.release();
            if (memory != null) {
                memory.set(body == null ? 0 : body.length);
            }
        }
    }

    private void readPrefix(ChannelHandlerContext ctx, ByteBuf in) {
        if (in.readByte() != prefix[prefixSeen++]) {
            malformed(ctx, "the connection does not start with the Lockstep magic bytes");
        }
    }

    private void readHeader(ChannelHandlerContext ctx, ByteBuf in) {
        if (headerSeen == 0 && in.readableBytes() >= Integer.BYTES) {
            header = in.readInt();
            headerSeen = Integer.BYTES;
        } else {
            header = header << 8 | in.readUnsignedByte();
            headerSeen++;
        }
        if (headerSeen < Integer.BYTES) {
            return;
        }
        headerSeen = 0;
        long length = Integer.toUnsignedLong(header);
        if (length == 0) {
            malformed(ctx, "an empty frame");
        } else if (length > maxBytes) {
            oversize(ctx, length, maxBytes);
        } else {
            body = new byte[(int) length];
            bodySeen = 0;
        }
    }

    private void readBody(ChannelHandlerContext ctx, ByteBuf in, byte[] frame) {
        int size = Math.min(in.readableBytes(), frame.length - bodySeen);
        in.readBytes(frame, bodySeen, size);
        bodySeen += size;
        if (bodySeen == frame.length) {
            body = null;
            frame(ctx, frame);
        }
    }
}
