package dev.lockstep.raft.transport.netty.codec;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.format.FieldWriter;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import dev.lockstep.raft.transport.netty.wire.Wire;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;

/**
 * Encodes envelopes as frames. Call {@link #measure}, then {@link #write} with a buffer that has
 * that much space. Not thread-safe.
 */
public final class FrameEncoder {
    /** The size of a frame's length prefix. */
    public static final int HEADER_BYTES = Integer.BYTES;

    /** The field of a frame that holds an envelope. */
    static final int ENVELOPE = Wire.Frame.ENVELOPE_FIELD_NUMBER;

    static final int CONTINUATION = Wire.Frame.CONTINUATION_FIELD_NUMBER;

    /** The size limit of a frame that holds several envelopes. */
    public static final int MAX_SHARED_FRAME_BYTES = 32 * 1024;

    /** The space before a staged message, for the fields of its frame and envelope. */
    private static final int MESSAGE_OFFSET = 48;

    /** It must fit the writer's array. A larger payload would save little. */
    public static final int MAX_CONTINUATION_BYTES = FieldWriter.STAGED_BYTES / 2;

    private final MessageFormats formats;
    private final FieldWriter out = new FieldWriter();
    private final FieldWriter continuations = new FieldWriter();

    private int messageField;
    private int messageSize;
    private int envelopeSize;
    private int frameSize;

    /** Where the measured frame begins in the writer's array, or -1 if it did not fit. */
    private int stagedAt;

    public FrameEncoder(MessageFormats formats) {
        this.formats = formats;
    }

    /**
     * Returns the frame's size including its length prefix. It may exceed any buffer's capacity.
     */
    public long measure(Envelope envelope) {
        Message message = envelope.message();
        MessageFormats.Numbered<Message> numbered = formats.of(message);
        out.stageAt(MESSAGE_OFFSET);
        numbered.format().write(message, out);
        long size = out.end() - MESSAGE_OFFSET;
        if (size > Integer.MAX_VALUE / 2) {
            return size; // exceeds every frame limit, so it is never written
        }
        UUID incarnation = envelope.from().incarnation();
        messageField = numbered.field();
        messageSize = (int) size;
        envelopeSize =
                sizeOfFixed64(envelope.group())
                        + sizeOfFixed64(incarnation.getMostSignificantBits())
                        + sizeOfFixed64(incarnation.getLeastSignificantBits())
                        + FieldWriter.sizeOfNested(messageField, messageSize);
        frameSize = FieldWriter.sizeOfNested(ENVELOPE, envelopeSize);
        stagedAt = out.isStaged() ? MESSAGE_OFFSET + messageSize - frameSize : -1;
        if (stagedAt >= 0) {
            out.stageAt(stagedAt);
            writeHead(envelope);
            assert out.end() == MESSAGE_OFFSET : "the envelope's fields end at " + out.end();
        }
        return (long) HEADER_BYTES + frameSize;
    }

    /** Appends the frame of the envelope that was measured last. */
    public void write(Envelope envelope, ByteBuf target) {
        target.writeInt(frameSize);
        append(envelope, target);
    }

    /**
     * Appends the envelope that was measured last to the buffer's last frame, which begins at
     * {@code start}. This takes {@link #HEADER_BYTES} less than the measured size.
     */
    public void extend(Envelope envelope, ByteBuf target, int start) {
        target.setInt(start, target.getInt(start) + frameSize);
        append(envelope, target);
    }

    /**
     * Returns the bytes that a payload adds as a continuation, or -1 if it is too large for one.
     */
    public static int sizeOfContinuation(Payload payload) {
        return payload.size() > MAX_CONTINUATION_BYTES
                ? -1
                : FieldWriter.sizeOfNested(CONTINUATION, payload.size());
    }

    /**
     * Collects a continuation for {@link #writeContinuations}, because writing to a direct buffer
     * is costly per call.
     *
     * @return whether the next one might not fit, so that they must be written first
     */
    public boolean continueWith(Payload payload) {
        continuations.nested(CONTINUATION, payload.size());
        continuations.raw(payload);
        return continuations.end()
                > FieldWriter.STAGED_BYTES - MAX_CONTINUATION_BYTES - HEADER_BYTES;
    }

    /** Returns the size of the continuations that are collected and not yet written. */
    public int continuationBytes() {
        return (int) continuations.end();
    }

    /**
     * Appends the collected continuations to the buffer's last frame, which begins at {@code
     * start}.
     */
    public void writeContinuations(ByteBuf target, int start) {
        assert continuations.isStaged() : "the continuations did not fit the writer's array";
        target.writeBytes(continuations.staged(), 0, continuationBytes());
        target.setInt(start, target.writerIndex() - start - HEADER_BYTES);
        continuations.stageAt(0);
    }

    private void append(Envelope envelope, ByteBuf target) {
        if (stagedAt >= 0) {
            target.writeBytes(out.staged(), stagedAt, frameSize);
        } else {
            int end = target.writerIndex();
            write(envelope, target.internalNioBuffer(end, frameSize));
            target.writerIndex(end + frameSize);
        }
    }

    /** Writes the frame without its length prefix, into a buffer of exactly that size. */
    public void write(Envelope envelope, ByteBuffer target) {
        if (stagedAt >= 0) {
            target.put(out.staged(), stagedAt, frameSize);
            return;
        }
        out.streamTo(target);
        try {
            writeHead(envelope);
            formats.of(envelope.message()).format().write(envelope.message(), out);
        } finally {
            out.finish();
        }
        assert !target.hasRemaining() : target.remaining() + " bytes were measured but not written";
    }

    /** Returns the bytes that precede a fragment's content, including the length prefix. */
    public byte[] fragmentHeader(int contentBytes) {
        out.stageAt(HEADER_BYTES);
        out.nested(Wire.Frame.FRAGMENT_FIELD_NUMBER, contentBytes);
        byte[] header = Arrays.copyOf(out.staged(), (int) out.end());
        ByteBuffer.wrap(header).putInt(header.length - HEADER_BYTES + contentBytes);
        return header;
    }

    private void writeHead(Envelope envelope) {
        UUID incarnation = envelope.from().incarnation();
        out.nested(ENVELOPE, envelopeSize);
        out.fixed64(1, envelope.group());
        out.fixed64(2, incarnation.getMostSignificantBits());
        out.fixed64(3, incarnation.getLeastSignificantBits());
        out.nested(messageField, messageSize);
    }

    private static int sizeOfFixed64(long value) {
        return value == 0 ? 0 : 1 + Long.BYTES;
    }
}
