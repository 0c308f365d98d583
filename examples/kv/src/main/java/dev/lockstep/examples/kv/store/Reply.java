package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.List;

/** A reply in the Redis protocol. The encoding is RESP2 unless a method names RESP3. */
public sealed interface Reply {
    /** An upper bound on the encoded size of an integer, a length prefix or nil. */
    int SHORT_BYTES = 32;

    /** Appends the encoded reply. */
    void writeTo(WireWriter out);

    default void writeResp3To(WireWriter out) {
        writeTo(out);
    }

    /** Returns an upper bound on the encoded size in either version. */
    default long maxBytes() {
        return SHORT_BYTES;
    }

    default ByteBuffer encode() {
        WireWriter out = new WireWriter();
        writeTo(out);
        return out.toPayload().asByteBuffer();
    }

    default ByteBuffer encodeResp3() {
        WireWriter out = new WireWriter();
        writeResp3To(out);
        return out.toPayload().asByteBuffer();
    }

    static Reply ok() {
        return Status.OK;
    }

    static Reply nil() {
        return Nil.ONE;
    }

    static Reply of(long number) {
        return new Int(number);
    }

    static Reply of(boolean flag) {
        return new Int(flag ? 1 : 0);
    }

    static Reply bulk(String text) {
        return new Bulk(Payload.of(text));
    }

    static Reply map(List<? extends Reply> keysAndValues) {
        return new Aggregate('%', keysAndValues.size() / 2, new Array(keysAndValues));
    }

    static Reply set(List<? extends Reply> members) {
        return new Aggregate('~', members.size(), new Array(members));
    }

    /** Returns a message that RESP3 clients can tell from the reply to a command. */
    static Reply push(List<? extends Reply> parts) {
        return new Aggregate('>', parts.size(), new Array(parts));
    }

    /** Returns an error reply. Clients interpret the first word of the text as the error code. */
    static Reply failure(String text) {
        return new Failure(text);
    }

    /** A simple string, such as {@code OK}. */
    record Status(String text) implements Reply {
        private static final Status OK = new Status("OK");
        private static final Payload ENCODED_OK = Payload.of("+OK\r\n");

        @Override
        public long maxBytes() {
            return SHORT_BYTES + 3L * text.length();
        }

        @Override
        public void writeTo(WireWriter out) {
            if (text.equals(OK.text)) {
                out.putRaw(ENCODED_OK);
            } else {
                out.putByte('+').putRaw(text).putRaw("\r\n");
            }
        }
    }

    /** An error. Line breaks would terminate it, so they are encoded as spaces. */
    record Failure(String text) implements Reply {
        @Override
        public long maxBytes() {
            return SHORT_BYTES + 3L * text.length();
        }

        @Override
        public void writeTo(WireWriter out) {
            out.putByte('-').putRaw(text.replace('\r', ' ').replace('\n', ' ')).putRaw("\r\n");
        }
    }

    /** A signed 64-bit integer. */
    record Int(long value) implements Reply {
        @Override
        public void writeTo(WireWriter out) {
            out.putByte(':').putRaw(Long.toString(value)).putRaw("\r\n");
        }
    }

    /** A binary-safe string. */
    record Bulk(Payload bytes) implements Reply {
        @Override
        public long maxBytes() {
            return (long) SHORT_BYTES + bytes.size();
        }

        @Override
        public void writeTo(WireWriter out) {
            out.putByte('$').putRaw(Integer.toString(bytes.size())).putRaw("\r\n");
            out.putRaw(bytes).putRaw("\r\n");
        }
    }

    /** Text for people to read: a verbatim string in RESP3, and a bulk string in RESP2. */
    record Verbatim(Payload text) implements Reply {
        private static final String FORMAT = "txt:";

        @Override
        public long maxBytes() {
            return (long) SHORT_BYTES + text.size();
        }

        @Override
        public void writeTo(WireWriter out) {
            new Bulk(text).writeTo(out);
        }

        @Override
        public void writeResp3To(WireWriter out) {
            out.putByte('=').putRaw(Integer.toString(FORMAT.length() + text.size())).putRaw("\r\n");
            out.putRaw(FORMAT).putRaw(text).putRaw("\r\n");
        }
    }

    /** The null bulk string. */
    record Nil() implements Reply {
        private static final Nil ONE = new Nil();

        @Override
        public void writeTo(WireWriter out) {
            out.putRaw("$-1\r\n");
        }

        @Override
        public void writeResp3To(WireWriter out) {
            out.putRaw("_\r\n");
        }
    }

    /** An array of replies. */
    record Array(List<? extends Reply> all) implements Reply {
        @Override
        public long maxBytes() {
            long sum = SHORT_BYTES;
            for (Reply reply : all) {
                sum += reply.maxBytes();
            }
            return sum;
        }

        @Override
        public void writeTo(WireWriter out) {
            out.putByte('*').putRaw(Integer.toString(all.size())).putRaw("\r\n");
            all.forEach(reply -> reply.writeTo(out));
        }

        @Override
        public void writeResp3To(WireWriter out) {
            new Aggregate('*', all.size(), this).writeResp3To(out);
        }
    }

    /**
     * A map, set or push in RESP3, and an array in RESP2.
     *
     * @param type the first byte in RESP3
     * @param count the number of elements, or of pairs in a map
     */
    record Aggregate(char type, int count, Array elements) implements Reply {
        @Override
        public long maxBytes() {
            return elements.maxBytes();
        }

        @Override
        public void writeTo(WireWriter out) {
            elements.writeTo(out);
        }

        @Override
        public void writeResp3To(WireWriter out) {
            out.putByte(type).putRaw(Integer.toString(count)).putRaw("\r\n");
            elements.all().forEach(reply -> reply.writeResp3To(out));
        }
    }

    /** The result of a command that has written its replies to the connection itself. */
    record AlreadySent() implements Reply {
        @Override
        public void writeTo(WireWriter out) {}
    }
}
