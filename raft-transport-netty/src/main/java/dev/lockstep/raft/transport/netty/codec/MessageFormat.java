package dev.lockstep.raft.transport.netty.codec;

import com.google.protobuf.CodedInputStream;
import dev.lockstep.raft.message.Message;
import java.io.IOException;

/** Encodes and decodes one message type, with the field numbers of {@code lockstep.proto}. */
interface MessageFormat<M extends Message> {
    void write(M message, FieldSink out);

    /**
     * Reads to the current limit of {@code in}, which must wrap {@code frame} from offset 0.
     *
     * @throws UnknownContentException if the message has a value that this version does not know
     * @throws IOException if the encoding is malformed
     * @throws IllegalArgumentException if a field has an invalid value
     */
    M read(CodedInputStream in, byte[] frame) throws IOException;

    /** A message of numeric fields and at most one payload. Not thread-safe. */
    record Flat<M extends Message>(FieldReader fields, Writer<M> writer, Reader<M> reader)
            implements MessageFormat<M> {
        @Override
        public void write(M message, FieldSink out) {
            writer.write(message, out);
        }

        @Override
        public M read(CodedInputStream in, byte[] frame) throws IOException {
            fields.read(in, frame);
            return reader.read(fields);
        }
    }

    /** Emits a message's fields. */
    @FunctionalInterface
    interface Writer<M> {
        void write(M message, FieldSink out);
    }

    /** Creates a message from its fields. */
    @FunctionalInterface
    interface Reader<M> {
        M read(FieldReader fields) throws UnknownContentException;
    }
}
