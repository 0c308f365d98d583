package dev.lockstep.raft.rocksdb;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.runtime.request.LenientCodec;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import dev.lockstep.raft.spi.DescribedFormat;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A typed, ordered map within a store. A table holds no data, so declare it as a constant.
 *
 * <p>Rows are ordered by the unsigned bytes of their encoded keys. {@link #STRING}, {@link #LONG}
 * and {@link #keyOf} preserve the order of keys, and JSON does not. Both codecs must encode a value
 * to the same bytes on every replica, because replicas compare the stored bytes.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class Table<K, V> {
    /**
     * Encodes text as UTF-8, which orders it by code point. An unpaired surrogate is kept, as the
     * three bytes of its code point.
     */
    public static final Codec<String> STRING = new TextCodec();

    /** Encodes numbers in numeric order, including negative ones. */
    public static final Codec<Long> LONG =
            Codec.of(n -> Payload.of(n ^ Long.MIN_VALUE), bytes -> bytes.asLong() ^ Long.MIN_VALUE);

    /** Leaves bytes unchanged. */
    public static final Codec<Payload> BYTES = Codec.of(bytes -> bytes, bytes -> bytes);

    /** The whole store as it is in RocksDB, including the rows of all named tables. */
    public static final Table<Payload, Payload> RAW = new Table<>("", BYTES, BYTES);

    private final String name;
    private final byte[] prefix;
    private final Codec<K> keys;
    private final Codec<V> values;

    private Table(String name, Codec<K> keys, Codec<V> values) {
        this.name = name;
        this.prefix = (name.isEmpty() ? "" : name + "/").getBytes(StandardCharsets.UTF_8);
        this.keys = strict(Objects.requireNonNull(keys, "keys"));
        this.values = strict(Objects.requireNonNull(values, "values"));
    }

    @SuppressWarnings("unchecked") // the codec for rows has the same type
    private static <T> Codec<T> strict(Codec<T> codec) {
        return codec instanceof LenientCodec<?> lenient ? (Codec<T>) lenient.forRows() : codec;
    }

    /**
     * Declares a table, whose stored keys start with its name and a slash.
     *
     * @throws IllegalArgumentException if the name is empty or contains a slash
     */
    public static <K, V> Table<K, V> of(String name, Codec<K> keys, Codec<V> values) {
        if (name.isEmpty() || name.contains("/")) {
            throw new IllegalArgumentException(
                    "a table name must not be empty or contain a slash: '" + name + "'");
        }
        return new Table<>(name, keys, values);
    }

    /**
     * Creates a codec for composite keys, which orders records by their first component, then by
     * the second, and so on. A component is a {@code String}, {@code long}, {@code int}, {@code
     * short}, {@code byte}, {@code boolean}, {@code double}, {@code UUID}, {@code Instant}, {@code
     * LocalDate}, {@code byte[]}, {@link Payload}, enum or such a record, and is never null.
     *
     * <p>Text is ordered by code point, bytes and UUIDs as unsigned, and enums as declared. A later
     * release may rename components and constants, widen an integer, and append constants. The
     * codec is a {@link DescribedFormat} that reports other changes.
     *
     * @throws IllegalArgumentException if a component has another type, or the record's module does
     *     not give this one access to it
     */
    public static <K extends Record> Codec<K> keyOf(Class<K> type) {
        return new KeyCodec<>(type);
    }

    /**
     * Selects the rows whose {@linkplain #keyOf composite keys} start with exactly these
     * components. A nested record counts as one. Without arguments it selects all rows, whatever
     * the codec.
     *
     * @throws IllegalArgumentException if the keys are not composite, there are too many values, or
     *     one is null or not of its component's type. Integers of any width are accepted
     */
    public Selection<K, V> where(Object... leading) {
        if (leading == null) {
            throw new IllegalArgumentException("a key cannot hold null");
        }
        Payload components =
                leading.length == 0 ? Payload.EMPTY : compositeKeys().encodeComponents(0, leading);
        return new Selection<>(this, leading.length, concat(prefix, components));
    }

    KeyCodec<K> compositeKeys() {
        if (keys instanceof KeyCodec<K> composite) {
            return composite;
        }
        throw new IllegalArgumentException(
                "the keys of the table '"
                        + name
                        + "' have no components, because their codec is not from Table.keyOf");
    }

    /** Returns whether the keys seem to be JSON, judged by their codec or by one stored key. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    boolean hasJsonKeys(byte[] key) {
        if (keys == STRING || keys == LONG || keys == BYTES) {
            return false;
        }
        return hasJsonCodec()
                || (key.length > prefix.length + 2
                        && key[prefix.length] == '{'
                        && key[prefix.length + 1] == '"'
                        && key[key.length - 1] == '}');
    }

    /** {@code JsonCodecs} makes codecs for commands. Others show only by their bytes. */
    private boolean hasJsonCodec() {
        return keys instanceof DescribedFormat && keys.commandSchema() != null;
    }

    /**
     * Tells JSON from text or a hash that only looks like it, whose codec accepts another last
     * byte. Such a key can come from any caller, and must not halt the replicas.
     */
    private boolean needsClosingBrace(byte[] key) {
        byte[] unclosed = key.clone();
        unclosed[unclosed.length - 1]--;
        try {
            decodeKey(unclosed);
            return false;
        } catch (Exception malformed) { // a codec in Kotlin can throw a checked one
            return true;
        }
    }

    String name() {
        return name;
    }

    boolean isRaw() {
        return name.isEmpty();
    }

    Codec<K> keys() {
        return keys;
    }

    Codec<V> values() {
        return values;
    }

    boolean holds(byte[] key) {
        return key.length >= prefix.length
                && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }

    byte[] encodeKey(K key) {
        return concat(prefix, keys.encode(Objects.requireNonNull(key, "key")));
    }

    static byte[] concat(byte[] prefix, Payload encoded) {
        return ByteBuffer.allocate(prefix.length + encoded.size())
                .put(prefix)
                .put(encoded.asByteBuffer())
                .array();
    }

    byte[] encodeValue(V value) {
        return values.encode(Objects.requireNonNull(value, "value")).toByteArray();
    }

    K decodeKey(byte[] key) {
        return decodeStored(keys, Payload.wrap(key).from(prefix.length));
    }

    V decodeValue(byte[] value) {
        return decodeStored(values, Payload.wrap(value));
    }

    /** Decodes without the limits for requests, because a table must read all that it stores. */
    private static <T> T decodeStored(Codec<T> codec, Payload stored) {
        boolean outer = UntrustedInput.mark(false);
        try {
            return codec.decode(stored);
        } finally {
            UntrustedInput.mark(outer);
        }
    }

    Row<K, V> decode(Row<byte[], byte[]> row) {
        return new Row<>(decodeKey(row.key()), decodeValue(row.value()));
    }

    KeyRange range(@Nullable K from, @Nullable K to) {
        return new KeyRange(
                from == null ? prefix : encodeBound(from),
                to == null ? KeyRange.startingWith(prefix).to() : encodeBound(to));
    }

    byte[] encodeBound(K key) {
        byte[] bound = encodeKey(key);
        if (hasJsonKeys(bound) && (hasJsonCodec() || needsClosingBrace(bound))) {
            throw new IllegalArgumentException(
                    "the keys of the table '"
                            + name
                            + "' are JSON, which sorts 10 before 9, so a range or prefix would miss"
                            + " rows. A command that is already in a log must keep its effect: scan"
                            + " a table of the same name with Table.BYTES keys, between the encoded"
                            + " bounds. For correct ranges, let commands move the rows to a table"
                            + " with Table.keyOf, Table.LONG or Table.STRING. To page through all"
                            + " rows, use where().after(key). See 'JSON keys' in"
                            + " docs/reference/keys.md");
        }
        return bound;
    }
}
