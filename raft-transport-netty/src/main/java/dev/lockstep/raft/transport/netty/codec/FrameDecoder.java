package dev.lockstep.raft.transport.netty.codec;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decodes frames. Payloads share the frame's array, which must not be modified afterwards. Not
 * thread-safe.
 */
public final class FrameDecoder {
    private static final int GROUP_TAG = 1 << 3 | WireFormat.WIRETYPE_FIXED64;
    private static final int INCARNATION_HIGH_TAG = 2 << 3 | WireFormat.WIRETYPE_FIXED64;
    private static final int INCARNATION_LOW_TAG = 3 << 3 | WireFormat.WIRETYPE_FIXED64;

    private final MessageFormats formats;

    /** Cached, because a connection carries long runs of messages from one replica. */
    private ReplicaId lastSender = new ReplicaId(NodeId.of("none"), new UUID(0, 0));

    public FrameDecoder(MessageFormats formats) {
        this.formats = formats;
    }

    /**
     * Decodes one frame.
     *
     * @param bytes the frame without its length prefix
     * @param sender the node identified by the handshake; null if envelopes are not allowed
     * @return one item, or several envelopes. An envelope with unknown content becomes a {@link
     *     Frame.Unknown} and does not affect the others
     * @throws IOException if the frame is malformed, or has an envelope that is not allowed
     * @throws IllegalArgumentException if a field has an invalid value
     */
    public List<Frame> decode(byte[] bytes, @Nullable NodeId sender) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        List<Frame> items = new ArrayList<>(1);
        boolean takesMore = true;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int field = tag >>> 3;
            if ((tag & 7) != WireFormat.WIRETYPE_LENGTH_DELIMITED
                    || field > Wire.Frame.FRAGMENT_FIELD_NUMBER) {
                in.skipField(tag);
                continue;
            }
            boolean isEnvelope = field == FrameEncoder.ENVELOPE;
            if (!items.isEmpty() && !(takesMore && isEnvelope)) {
                throw new IOException("multiple items in a frame that may hold only one");
            }
            takesMore = isEnvelope && bytes.length <= FrameEncoder.MAX_SHARED_FRAME_BYTES;
            items.add(part(field, in, bytes, sender));
        }
        return items.isEmpty() ? List.of(new Frame.Unknown("a frame of an unknown kind")) : items;
    }

    private Frame part(int field, CodedInputStream in, byte[] bytes, @Nullable NodeId sender)
            throws IOException {
        int size = in.readRawVarint32();
        int outer = in.pushLimit(size);
        int end = in.getTotalBytesRead() + size;
        Frame part;
        try {
            part = content(field, in, bytes, sender);
        } catch (UnknownContentException e) {
            part = new Frame.Unknown(String.valueOf(e.getMessage()));
        }
        in.popLimit(outer);
        in.skipRawBytes(end - in.getTotalBytesRead()); // unknown content may be partly unread
        return part;
    }

    private Frame content(int field, CodedInputStream in, byte[] bytes, @Nullable NodeId sender)
            throws IOException {
        return switch (field) {
            case Wire.Frame.HELLO_FIELD_NUMBER -> HandshakeFrames.hello(in);
            case Wire.Frame.HELLO_ACK_FIELD_NUMBER -> HandshakeFrames.helloAck(in);
            case Wire.Frame.REFUSAL_FIELD_NUMBER -> HandshakeFrames.refusal(in);
            case FrameEncoder.ENVELOPE -> new Frame.Data(envelope(in, bytes, sender));
            case Wire.Frame.PING_FIELD_NUMBER -> HandshakeFrames.ping(in);
            case Wire.Frame.PONG_FIELD_NUMBER -> HandshakeFrames.pong(in);
            default ->
                    new Frame.Fragment(
                            ByteBuffer.wrap(
                                    bytes, in.getTotalBytesRead(), in.getBytesUntilLimit()));
        };
    }

    private Envelope envelope(CodedInputStream in, byte[] bytes, @Nullable NodeId sender)
            throws IOException {
        if (sender == null) {
            throw new IOException("an envelope before the handshake");
        }
        long group = 0;
        long high = 0;
        long low = 0;
        Message message = null;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case GROUP_TAG -> group = in.readRawLittleEndian64();
                case INCARNATION_HIGH_TAG -> high = in.readRawLittleEndian64();
                case INCARNATION_LOW_TAG -> low = in.readRawLittleEndian64();
                default -> {
                    MessageFormat<?> format = format(tag);
                    if (format == null) {
                        in.skipField(tag);
                    } else if (message != null) {
                        throw new IOException("multiple messages in one envelope");
                    } else {
                        int outer = in.pushLimit(in.readRawVarint32());
                        message = format.read(in, bytes);
                        in.popLimit(outer);
                    }
                }
            }
        }
        if (message == null) {
            throw new UnknownContentException("an envelope with a message of an unknown kind");
        }
        return new Envelope(group, sender(sender, high, low), message);
    }

    private @Nullable MessageFormat<?> format(int tag) {
        return (tag & 7) == WireFormat.WIRETYPE_LENGTH_DELIMITED ? formats.of(tag >>> 3) : null;
    }

    private ReplicaId sender(NodeId node, long high, long low) {
        UUID last = lastSender.incarnation();
        if (last.getMostSignificantBits() != high
                || last.getLeastSignificantBits() != low
                || !lastSender.node().equals(node)) {
            lastSender = new ReplicaId(node, new UUID(high, low));
        }
        return lastSender;
    }
}
