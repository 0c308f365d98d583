package dev.lockstep.raft.transport.netty.format;

import dev.lockstep.raft.message.Message;
import java.io.IOException;

/** Encodes and decodes one message type, with the field numbers of {@code lockstep.proto}. */
public interface MessageFormat<M extends Message> {
    void write(M message, FieldWriter out);

    /**
     * Reads to the current limit of {@code in}.
     *
     * @throws UnknownContentException if the message has a value that this version does not know
     * @throws IOException if the encoding is malformed
     * @throws IllegalArgumentException if a field has an invalid value
     */
    M read(FrameInput in) throws IOException;

    /** A message of numeric fields and at most one payload. Not thread-safe. */
    record Flat<M extends Message>(FieldReader fields, Writer<M> writer, Reader<M> reader)
            implements MessageFormat<M> {
        @Override
        public void write(M message, FieldWriter out) {
            writer.write(message, out);
        }

        @Override
        public M read(FrameInput in) throws IOException {
            fields.read(in);
            return reader.read(fields);
        }
    }

    /** Emits a message's fields. */
    @FunctionalInterface
    interface Writer<M> {
        void write(M message, FieldWriter out);
    }

    /** Creates a message from its fields. */
    @FunctionalInterface
    interface Reader<M> {
        M read(FieldReader fields) throws UnknownContentException;
    }
}
