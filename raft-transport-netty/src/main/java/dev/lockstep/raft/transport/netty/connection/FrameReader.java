package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.transport.netty.codec.FrameEncoder;
import dev.lockstep.raft.transport.netty.format.FrameInput;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.lang.ref.WeakReference;
import org.jspecify.annotations.Nullable;

/**
 * Splits a byte stream into frames, each prefixed with its unsigned 32-bit big-endian length. Each
 * frame is copied into one array, however the stream is fragmented.
 */
abstract class FrameReader extends ChannelInboundHandlerAdapter {
    /** A larger frame mostly has one large payload, which can share the frame's array. */
    private static final int MAX_REUSED_BYTES = 256 << 10;

    private final byte[] prefix;
    private int prefixSeen;
    private int header;
    private int headerSeen;
    private @Nullable FrameInput body;
    private int bodyBytes;
    private int bodySeen;
    private int maxBytes;
    private boolean stopped;

    /** Receives all small frames; null until {@link #reuseArray}. */
    private @Nullable FrameInput reused;

    /** Receives frames of medium size. It is weak, so that an idle connection does not hold it. */
    private WeakReference<@Nullable FrameInput> spare = new WeakReference<>(null);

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

    /** Handles a complete frame, without its length prefix. It is valid until the call returns. */
    abstract void frame(ChannelHandlerContext ctx, FrameInput frame);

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

    /**
     * Stops allocating an array for each frame that is not large. Call it only for an accepted
     * peer.
     */
    final void reuseArray() {
        reused = FrameInput.reusable(FrameEncoder.MAX_SHARED_FRAME_BYTES);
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
                readNext(ctx, in);
            }
        } finally {
            in.release();
            if (memory != null) {
                memory.set(body == null ? 0 : bodyBytes);
            }
        }
    }

    /** Consumes at least one byte, and none beyond the end of the next frame. */
    void readNext(ChannelHandlerContext ctx, ByteBuf in) {
        if (prefixSeen < prefix.length) {
            readPrefix(ctx, in);
        } else if (body == null) {
            readHeader(ctx, in);
        } else {
            readBody(ctx, in, body);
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
            bodyBytes = (int) length;
            bodySeen = 0;
            readBody(ctx, in, inputFor(bodyBytes));
        }
    }

    private FrameInput inputFor(int bytes) {
        if (reused == null || bytes > MAX_REUSED_BYTES) {
            return FrameInput.of(new byte[bytes]);
        }
        FrameInput input = bytes <= reused.array().length ? reused : spare.get();
        if (input == null || input.array().length < bytes) {
            input = FrameInput.reusable(bytes);
            spare = new WeakReference<>(input);
        }
        return input;
    }

    private void readBody(ChannelHandlerContext ctx, ByteBuf in, FrameInput frame) {
        int size = Math.min(in.readableBytes(), bodyBytes - bodySeen);
        in.readBytes(frame.array(), bodySeen, size);
        bodySeen += size;
        if (bodySeen < bodyBytes) {
            body = frame;
            return;
        }
        body = null;
        frame.reset(bodyBytes);
        frame(ctx, frame);
    }
}
