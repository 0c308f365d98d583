package dev.lockstep.raft.transport.netty.format;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The registry of message formats, by class and by field number in an envelope. Not thread-safe,
 * because formats keep scratch state. The first instance loads the generated classes of all
 * messages, so create it off the event loop.
 */
public final class MessageFormats {
    private static final int HIGHEST_FIELD = Wire.Envelope.COMPRESSED_CHUNK_FIELD_NUMBER;

    private final Map<Class<?>, Numbered<?>> byClass = new HashMap<>();
    private final @Nullable MessageFormat<?>[] byField = new MessageFormat<?>[HIGHEST_FIELD + 1];

    /** The last format that was looked up by class. Messages of one type come in runs. */
    private @Nullable Numbered<?> last;

    /** A format and its field number in an envelope. */
    public record Numbered<M extends Message>(int field, Class<M> type, MessageFormat<M> format) {}

    /** Creates formats that write only what every supported release reads. */
    public MessageFormats() {
        this(0);
    }

    /** Creates formats that write for a receiver with the given feature level. */
    public MessageFormats(int featureLevel) {
        HandWrittenFormats.addTo(this, featureLevel);
        ElectionFormats.addTo(this);
        CatchUpFormats.addTo(this);
        MembershipFormats.addTo(this);
        QuiescenceFormats.addTo(this);
        AttributeFormats.addTo(this);
        StateFormats.addTo(this);
    }

    @SuppressWarnings("unchecked")
    public // add() puts nothing else under the message's class
    Numbered<Message> of(Message message) {
        Numbered<?> found = last;
        if (found == null || found.type() != message.getClass()) {
            found = byClass.get(message.getClass());
            if (found == null) {
                throw new IllegalStateException(message.getClass() + " has no wire format");
            }
            last = found;
        }
        return (Numbered<Message>) found;
    }

    /** Returns null if this version has no message with that field number. */
    public @Nullable MessageFormat<?> of(int field) {
        return field <= HIGHEST_FIELD ? byField[field] : null;
    }

    <M extends Message> void flat(
            int field,
            Class<M> type,
            FieldReader fields,
            MessageFormat.Writer<M> writer,
            MessageFormat.Reader<M> reader) {
        add(field, type, new MessageFormat.Flat<>(fields, writer, reader));
    }

    <M extends Message, W extends com.google.protobuf.Message> void generated(
            int field,
            Class<M> type,
            W prototype,
            Function<M, W> toWire,
            GeneratedFormat.Converter<W, M> fromWire) {
        add(field, type, GeneratedFormat.of(prototype, toWire, fromWire));
    }

    <M extends Message> void add(int field, Class<M> type, MessageFormat<M> format) {
        byClass.put(type, new Numbered<>(field, type, format));
        byField[field] = format;
    }
}
