package dev.lockstep.raft.coordination.state.structure;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The framing of commands and responses. See docs/internals/coordination-format.md. */
public final class Wire {
    public static final int LEASES = 1;
    public static final int PERMITS = 2;
    public static final int MAX_NAME_LENGTH = 200;

    private static final int OVER_QUOTA = 1;

    private Wire() {}

    /** Writes the fields of a message. */
    @FunctionalInterface
    public interface Writer {
        void write(DataOutputStream out) throws IOException;
    }

    /** Reads the fields of a message. */
    @FunctionalInterface
    public interface Reader<T> {
        T read(DataInputStream in) throws IOException;
    }

    public static Payload encode(Writer writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(64);
        try {
            writer.write(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Payload.wrap(bytes.toByteArray());
    }

    /** Encodes a command or query for one operation of a structure. */
    public static Payload request(int structure, int operation, Writer fields) {
        return encode(
                out -> {
                    out.writeByte(structure);
                    out.writeByte(operation);
                    fields.write(out);
                });
    }

    public static DataInputStream input(Payload payload) {
        return new DataInputStream(new ByteArrayInputStream(payload.toByteArray()));
    }

    /** Decodes a whole payload, or throws {@link IllegalArgumentException}. */
    public static <T> T decode(Payload payload, Reader<T> reader) {
        DataInputStream in = input(payload);
        try {
            T value = reader.read(in);
            if (in.available() > 0) {
                throw new IllegalArgumentException("the message has trailing bytes");
            }
            return value;
        } catch (IOException e) {
            throw new IllegalArgumentException("the message is truncated or malformed", e);
        }
    }

    public static String checkName(String name) {
        if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "a name must have 1 to "
                            + MAX_NAME_LENGTH
                            + " characters, but has "
                            + name.length());
        }
        return name;
    }

    /** Returns the entries whose names have a prefix and sort after another name, lazily. */
    public static <V> Stream<Map.Entry<String, V>> withPrefix(
            NavigableMap<String, V> byName, String prefix, String after) {
        Map<String, V> tail =
                after.compareTo(prefix) < 0
                        ? byName.tailMap(prefix, true)
                        : byName.tailMap(after, false);
        // The size of a concurrent view takes a scan, which its own stream would ask for.
        return StreamSupport.stream(
                        Spliterators.spliteratorUnknownSize(
                                tail.entrySet().iterator(), Spliterator.ORDERED),
                        false)
                .takeWhile(entry -> entry.getKey().startsWith(prefix));
    }

    public static void writeLongs(DataOutputStream out, Collection<Long> values)
            throws IOException {
        out.writeInt(values.size());
        for (long value : values) {
            out.writeLong(value);
        }
    }

    /** Grows the list as it reads, so that a false count cannot exhaust the heap. */
    public static List<Long> readLongs(DataInputStream in) throws IOException {
        List<Long> values = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            values.add(in.readLong());
        }
        return values;
    }

    public static Payload accepted(Payload body) {
        byte[] bytes = new byte[1 + body.size()];
        body.asByteBuffer().get(bytes, 1, body.size());
        return Payload.wrap(bytes);
    }

    public static Payload overQuota(String reason) {
        return encode(
                out -> {
                    out.writeByte(OVER_QUOTA);
                    out.writeUTF(reason);
                });
    }

    /** Returns the body of a command's response. */
    public static Payload body(Payload response) {
        if (response.size() > 3
                && response.byteAt(0) == OVER_QUOTA
                && ((response.byteAt(1) & 0xff) << 8 | (response.byteAt(2) & 0xff))
                        == response.size() - 3) {
            throw new NotDone(
                    NotDone.Reason.REFUSED, QuotaPool.forCaller(response.from(3).asString()));
        }
        if (response.size() == 0 || response.byteAt(0) != 0) {
            throw new NotDone(
                    NotDone.Reason.REFUSED,
                    "the response is not from a coordination group; check the group's name");
        }
        return response.from(1);
    }
}
