package dev.lockstep.raft.transport.netty.connection;

import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.format.FrameInput;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;

/** Reassembles the frames that arrive in fragments, and passes them to their connection. */
final class FragmentReader extends FrameReader {
    private final FrameReader connection;
    private boolean reading;

    FragmentReader(FrameReader connection, int maxFrameBytes) {
        super(new byte[0], maxFrameBytes);
        this.connection = connection;
    }

    void read(ChannelHandlerContext ctx, Frame.Fragment fragment) {
        reading = true;
        try {
            channelRead(ctx, Unpooled.wrappedBuffer(fragment.bytes()));
        } finally {
            reading = false;
        }
    }

    /** Returns whether the frame that the connection is handling was reassembled. */
    boolean isReading() {
        return reading;
    }

    @Override
    void frame(ChannelHandlerContext ctx, FrameInput frame) {
        connection.frame(ctx, frame);
        if (connection.isStopped()) {
            stop();
        }
    }

    @Override
    void malformed(ChannelHandlerContext ctx, String why) {
        stop();
        connection.malformed(ctx, why);
    }

    @Override
    void oversize(ChannelHandlerContext ctx, long length, int limit) {
        stop();
        connection.oversize(ctx, length, limit);
    }
}
