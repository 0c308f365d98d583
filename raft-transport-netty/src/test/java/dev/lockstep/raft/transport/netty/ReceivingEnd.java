package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.codec.Codec;
import dev.lockstep.raft.transport.netty.codec.Frame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads a connection's frames as a peer does: it joins fragments, and counts probes. */
public final class ReceivingEnd {
    public final List<Envelope> envelopes = new ArrayList<>();

    /** The number of frames that held envelopes. */
    public int frames;

    /** The probes that the test has yet to acknowledge. */
    public int probes;

    private final ByteBuf outer = Unpooled.buffer();
    private final ByteBuf nested = Unpooled.buffer();

    public void read(ByteBuf bytes) throws IOException {
        readFrames(outer, bytes);
    }

    void accept(Frame frame) throws IOException {
        if (frame instanceof Frame.Fragment fragment) {
            readFrames(nested, Unpooled.wrappedBuffer(fragment.bytes()));
        } else if (frame instanceof Frame.Run run) {
            frames++;
            envelopes.addAll(run.envelopes());
        } else if (frame instanceof Frame.Data data) {
            frames++;
            envelopes.add(data.envelope());
        } else if (frame == Frame.Signal.PROBE) {
            probes++;
        }
    }

    private void readFrames(ByteBuf stream, ByteBuf bytes) throws IOException {
        stream.discardSomeReadBytes().writeBytes(bytes);
        while (stream.readableBytes() >= Integer.BYTES
                && stream.readableBytes() - Integer.BYTES >= stream.getInt(stream.readerIndex())) {
            byte[] body = new byte[stream.readInt()];
            stream.readBytes(body);
            for (Frame frame : new Codec().decodeAll(body)) {
                accept(frame);
            }
        }
    }
}
