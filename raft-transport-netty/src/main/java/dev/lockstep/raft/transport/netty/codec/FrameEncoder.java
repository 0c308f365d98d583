package dev.lockstep.raft.transport.netty.codec;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.wire.Wire;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Encodes envelopes as frames, directly into the socket's buffer. Call {@link #measure}, then
 * {@link #write} with a buffer that has that much space. Not thread-safe.
 */
public final class FrameEncoder {
    /** The size of a frame's length prefix. */
    public static final int HEADER_BYTES = Integer.BYTES;

    /** The field of a frame that holds an envelope. */
    static final int ENVELOPE = Wire.Frame.ENVELOPE_FIELD_NUMBER;

    /** The size limit of a frame that holds several envelopes. */
    public static final int MAX_SHARED_FRAME_BYTES = 32 * 1024;

    private final MessageFormats formats;
    private final FieldSizer sizes = new FieldSizer();
    private final FieldWriter bytes = new FieldWriter();

    private long messageSize;
    private long envelopeSize;
    private long frameSize;

    public FrameEncoder(MessageFormats formats) {
        this.formats = formats;
    }

    /**
     * Returns the frame's size including its length prefix. It may exceed any buffer's capacity.
     */
    public long measure(Envelope envelope) {
        Message message = envelope.message();
        MessageFormats.Numbered<Message> numbered = formats.of(message);
        sizes.reset();
        numbered.format().write(message, sizes);
        messageSize = sizes.size();
        if (messageSize > Integer.MAX_VALUE / 2) {
            return messageSize; // exceeds every frame limit, so it is never written
        }

        sizes.reset();
        writeHead(envelope, sizes);
        sizes.nested(numbered.field(), (int) messageSize);
        envelopeSize = sizes.size() + messageSize;

        sizes.reset();
        sizes.nested(ENVELOPE, (int) envelopeSize);
        frameSize = sizes.size() + envelopeSize;
        return HEADER_BYTES + frameSize;
    }

    /** Appends the frame of the envelope that was measured last. */
    public void write(Envelope envelope, ByteBuf target) {
        int start = target.writerIndex();
        target.setInt(start, (int) frameSize);
        write(envelope, target.internalNioBuffer(start + HEADER_BYTES, (int) frameSize));
        target.writerIndex(start + HEADER_BYTES + (int) frameSize);
    }

    /**
     * Appends the envelope that was measured last to the buffer's last frame, which begins at
     * {@code start}. This takes {@link #HEADER_BYTES} less than the measured size.
     */
    public void extend(Envelope envelope, ByteBuf target, int start) {
        int end = target.writerIndex();
        target.setInt(start, target.getInt(start) + (int) frameSize);
        write(envelope, target.internalNioBuffer(end, (int) frameSize));
        target.writerIndex(end + (int) frameSize);
    }

    /** Writes the frame without its length prefix, into a buffer of exactly that size. */
    public void write(Envelope envelope, ByteBuffer target) {
        Message message = envelope.message();
        MessageFormats.Numbered<Message> numbered = formats.of(message);
        bytes.to(target);
        bytes.nested(ENVELOPE, (int) envelopeSize);
        writeHead(envelope, bytes);
        bytes.nested(numbered.field(), (int) messageSize);
        numbered.format().write(message, bytes);
        bytes.done();
    }

    /** Returns the bytes that precede a fragment's content, including the length prefix. */
    public byte[] fragmentHeader(int contentBytes) {
        sizes.reset();
        sizes.nested(Wire.Frame.FRAGMENT_FIELD_NUMBER, contentBytes);
        int fieldBytes = (int) sizes.size();
        byte[] header = new byte[HEADER_BYTES + fieldBytes];
        bytes.to(ByteBuffer.wrap(header).putInt(fieldBytes + contentBytes));
        bytes.nested(Wire.Frame.FRAGMENT_FIELD_NUMBER, contentBytes);
        bytes.done();
        return header;
    }

    private static void writeHead(Envelope envelope, FieldSink out) {
        UUID incarnation = envelope.from().incarnation();
        out.fixed64(1, envelope.group());
        out.fixed64(2, incarnation.getMostSignificantBits());
        out.fixed64(3, incarnation.getLeastSignificantBits());
    }
}
