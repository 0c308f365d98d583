package dev.lockstep.raft.transport.netty.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/** Encoder and decoder of one loop, for tests that need no socket. */
public final class Codec {
    public static final NodeId SPEAKER = NodeId.of("n1");

    private final FrameEncoder encoder = new FrameEncoder(new MessageFormats());
    private final FrameDecoder decoder = new FrameDecoder(new MessageFormats());

    /** One frame of all of them, with its length. */
    public byte[] encode(Envelope envelope, Envelope... more) {
        ByteBuf buffer = Unpooled.directBuffer();
        try {
            buffer.ensureWritable((int) encoder.measure(envelope));
            encoder.write(envelope, buffer);
            for (Envelope next : more) {
                buffer.ensureWritable((int) encoder.measure(next));
                encoder.extend(next, buffer, 0);
            }
            byte[] bytes = new byte[buffer.readableBytes()];
            buffer.readBytes(bytes);
            return bytes;
        } finally {
            buffer.release();
        }
    }

    /** Appends continuations to a frame with its length, whether or not it may have any. */
    byte[] continued(byte[] frame, Payload... payloads) {
        ByteBuf buffer = Unpooled.buffer().writeBytes(frame);
        for (Payload payload : payloads) {
            boolean unusedIsFull = encoder.continueWith(payload);
            encoder.writeContinuations(buffer, 0);
        }
        return ByteBufUtil.getBytes(buffer);
    }

    /** Reads a frame without its length, which holds one thing. */
    Frame decode(byte[] body) throws IOException {
        List<Frame> all = decodeAll(body);
        assertThat(all).hasSize(1);
        return all.get(0);
    }

    public List<Frame> decodeAll(byte[] body) throws IOException {
        return decoder.decode(body, SPEAKER);
    }

    Envelope decodeEnvelope(byte[] body) throws IOException {
        return ((Frame.Data) decode(body)).envelope();
    }

    public static byte[] body(byte[] frame) {
        return Arrays.copyOfRange(frame, FrameEncoder.HEADER_BYTES, frame.length);
    }
}
