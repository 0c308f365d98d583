package dev.lockstep.raft.transport.netty.codec;

import com.google.protobuf.WireFormat;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.format.FrameInput;
import dev.lockstep.raft.transport.netty.format.MessageFormat;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import dev.lockstep.raft.transport.netty.format.UnknownContentException;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Decodes frames. Not thread-safe. */
public final class FrameDecoder {
    private static final int GROUP_TAG = 1 << 3 | WireFormat.WIRETYPE_FIXED64;
    private static final int INCARNATION_HIGH_TAG = 2 << 3 | WireFormat.WIRETYPE_FIXED64;
    private static final int INCARNATION_LOW_TAG = 3 << 3 | WireFormat.WIRETYPE_FIXED64;

    private static final int TYPICAL_RUN = 64;

    private final MessageFormats formats;

    public FrameDecoder(MessageFormats formats) {
        this.formats = formats;
    }

    /**
     * Decodes one frame.
     *
     * @param bytes the frame without its length prefix. Payloads share this array
     * @param sender the node identified by the handshake; null if envelopes are not allowed
     * @return one item, or several envelopes. An envelope with unknown content becomes a {@link
     *     Frame.Unknown} and does not affect the others
     * @throws IOException if the frame is malformed, or has an envelope that is not allowed
     * @throws IllegalArgumentException if a field has an invalid value
     */
    public List<Frame> decode(byte[] bytes, @Nullable NodeId sender) throws IOException {
        FrameInput in = FrameInput.of(bytes);
        List<Frame> items = new ArrayList<>(1);
        do {
            items.add(next(in, sender));
        } while (!in.isAtEnd());
        return items;
    }

    /**
     * Decodes the next item of a frame, and fails as {@link #decode} does. More items follow until
     * {@link FrameInput#isAtEnd}.
     */
    public Frame next(FrameInput in, @Nullable NodeId sender) throws IOException {
        int field = nextField(in);
        if (field == 0) {
            return new Frame.Unknown("a frame of an unknown kind");
        }
        int frameBytes = in.enter();
        int end = in.limit();
        Frame item;
        try {
            item = content(field, in, sender);
        } catch (UnknownContentException e) {
            item = new Frame.Unknown(String.valueOf(e.getMessage()));
        }
        in.resume(end, frameBytes); // unknown content may have been left at any depth
        int following = nextField(in);
        if (following == FrameEncoder.CONTINUATION) {
            return run(item, in, frameBytes);
        }
        if (following != 0) {
            if (field != FrameEncoder.ENVELOPE
                    || following != FrameEncoder.ENVELOPE
                    || frameBytes > FrameEncoder.MAX_SHARED_FRAME_BYTES) {
                throw new IOException("multiple items in a frame that may hold only one");
            }
            in.resume(end, frameBytes);
        }
        return item;
    }

    /** Reads the continuations of a frame's envelope, starting at the length of the first. */
    private static Frame run(Frame first, FrameInput in, int frameBytes) throws IOException {
        if (first instanceof Frame.Unknown) {
            in.resume(frameBytes, frameBytes);
            return first;
        }
        if (!(first instanceof Frame.Data data)
                || frameBytes > FrameEncoder.MAX_SHARED_FRAME_BYTES) {
            throw new IOException("a continuation in a frame that may hold none");
        }
        List<Envelope> envelopes = new ArrayList<>(TYPICAL_RUN);
        Envelope last = data.envelope();
        envelopes.add(last);
        for (int field = FrameEncoder.CONTINUATION; field != 0; field = nextField(in)) {
            if (field != FrameEncoder.CONTINUATION) {
                throw new IOException("another item after a continuation");
            }
            last = Continuations.next(last, in.readPayload());
            envelopes.add(last);
        }
        return new Frame.Run(envelopes);
    }

    /** Reads up to the length of the next known field. Returns its number, or 0 at the end. */
    private static int nextField(FrameInput in) throws IOException {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if ((tag & 7) == WireFormat.WIRETYPE_LENGTH_DELIMITED
                    && tag >>> 3 <= FrameEncoder.CONTINUATION) {
                return tag >>> 3;
            }
            in.skipField();
        }
        return 0;
    }

    private Frame content(int field, FrameInput in, @Nullable NodeId sender) throws IOException {
        return switch (field) {
            case Wire.Frame.HELLO_FIELD_NUMBER -> HandshakeFrames.hello(in.rest());
            case Wire.Frame.HELLO_ACK_FIELD_NUMBER -> HandshakeFrames.helloAck(in.rest());
            case Wire.Frame.REFUSAL_FIELD_NUMBER -> HandshakeFrames.refusal(in.rest());
            case FrameEncoder.ENVELOPE -> new Frame.Data(envelope(in, sender));
            case Wire.Frame.PING_FIELD_NUMBER -> HandshakeFrames.ping(in.rest());
            case Wire.Frame.PONG_FIELD_NUMBER -> HandshakeFrames.pong(in.rest());
            case Wire.Frame.FRAGMENT_FIELD_NUMBER -> new Frame.Fragment(in.view());
            default -> throw new IOException("a continuation without an envelope");
        };
    }

    private Envelope envelope(FrameInput in, @Nullable NodeId sender) throws IOException {
        if (sender == null) {
            throw new IOException("an envelope before the handshake");
        }
        long group = 0;
        long high = 0;
        long low = 0;
        Message message = null;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case GROUP_TAG -> group = in.readFixed64();
                case INCARNATION_HIGH_TAG -> high = in.readFixed64();
                case INCARNATION_LOW_TAG -> low = in.readFixed64();
                default -> {
                    MessageFormat<?> format = format(tag);
                    if (format == null) {
                        in.skipField();
                    } else if (message != null) {
                        throw new IOException("multiple messages in one envelope");
                    } else {
                        int outer = in.enter();
                        message = format.read(in);
                        in.leave(outer);
                    }
                }
            }
        }
        if (message == null) {
            throw new UnknownContentException("an envelope with a message of an unknown kind");
        }
        // Finding a shared ID costs two cache misses, and pays only if the receiver may keep it.
        ReplicaId from =
                message instanceof AppendAccepted
                        ? new ReplicaId(sender, new UUID(high, low))
                        : ReplicaId.of(sender, high, low);
        return new Envelope(group, from, message);
    }

    private @Nullable MessageFormat<?> format(int tag) {
        return (tag & 7) == WireFormat.WIRETYPE_LENGTH_DELIMITED ? formats.of(tag >>> 3) : null;
    }
}
