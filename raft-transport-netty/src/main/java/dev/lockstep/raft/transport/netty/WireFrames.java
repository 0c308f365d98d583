package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.FrameDecoder;
import dev.lockstep.raft.transport.netty.codec.FrameEncoder;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Encodes and decodes envelopes in the transport's wire format, one per frame, for simulations,
 * tools and tests. Needs neither a network nor Netty. Not thread-safe.
 */
public final class WireFrames {
    private final FrameEncoder encoder;
    private final FrameDecoder decoder;

    /** Creates a codec whose frames every supported release reads. */
    public WireFrames() {
        this(0);
    }

    /**
     * Creates a codec that writes the cheapest formats of a feature level. It reads those of every
     * level.
     *
     * @param featureLevel at most the receiver's {@link MemberCapabilities#CURRENT_LEVEL}
     * @since 0.12
     */
    public WireFrames(int featureLevel) {
        MessageFormats formats = new MessageFormats(featureLevel);
        encoder = new FrameEncoder(formats);
        decoder = new FrameDecoder(formats);
    }

    /** Returns the bytes that the envelope's frame takes on a connection, without encoding it. */
    public long size(Envelope envelope) {
        return encoder.measure(envelope);
    }

    /** Returns the envelope's frame, without the length prefix that it has on a connection. */
    public byte[] encode(Envelope envelope) {
        long size = encoder.measure(envelope) - FrameEncoder.HEADER_BYTES;
        byte[] frame = new byte[Math.toIntExact(size)];
        encoder.write(envelope, ByteBuffer.wrap(frame));
        return frame;
    }

    /**
     * Decodes a frame that holds one envelope.
     *
     * @param frame the result of {@link #encode}; payloads share this array, so do not modify it
     *     afterwards
     * @param speaker the sending node, which on a connection is known from the handshake
     * @throws IOException if the frame is malformed, or does not hold exactly one envelope that
     *     this version understands
     * @throws IllegalArgumentException if a field has an invalid value
     */
    public Envelope decode(byte[] frame, NodeId speaker) throws IOException {
        List<Frame> read = decoder.decode(frame, speaker);
        if (read.size() == 1 && read.get(0) instanceof Frame.Data carried) {
            return carried.envelope();
        }
        String what =
                read.size() > 1
                        ? read.size() + " envelopes"
                        : read.get(0) instanceof Frame.Unknown unknown
                                ? unknown.what()
                                : "a handshake or keepalive frame";
        throw new IOException(
                "expected one envelope that this version understands, but found " + what);
    }
}
