package dev.lockstep.raft.rocksdb.key;

import dev.lockstep.raft.model.Payload;
import java.lang.invoke.MethodType;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A type of key component other than a record. Each encoding starts with a byte that tells its
 * type, so a key of another type does not decode. Stores hold these bytes and names, so they must
 * never change; see {@code docs/reference/keys.md}.
 *
 * @param name the type's name in a {@link KeyLayout}
 * @param constants the names of an enum's constants
 */
record KeyScalar(
        String name,
        List<String> constants,
        BiConsumer<KeyWriter, Object> writer,
        Function<KeyReader, Object> reader) {
    /** The names of the types that share one encoding, narrowest first. */
    static final List<String> INTEGERS = List.of("byte", "short", "int", "long");

    private static final int BYTES = 0x01;
    private static final int TEXT = 0x02;
    private static final int DOUBLE = 0x21;
    private static final int FALSE = 0x26;
    private static final int TRUE = 0x27;
    private static final int ID = 0x30;
    private static final int ENUM = 0x40;
    private static final int DATE = 0x41;
    private static final int INSTANT = 0x42;

    private static final Map<Class<?>, KeyScalar> BY_CLASS =
            Map.ofEntries(
                    integer(Byte.class, "byte", Byte.MAX_VALUE, n -> (byte) n),
                    integer(Short.class, "short", Short.MAX_VALUE, n -> (short) n),
                    integer(Integer.class, "int", Integer.MAX_VALUE, n -> (int) n),
                    integer(Long.class, "long", Long.MAX_VALUE, n -> n),
                    entry(
                            String.class,
                            "String",
                            (out, text) -> out.put(TEXT).text(text),
                            in -> in.tag(TEXT, "a String").text()),
                    entry(
                            byte[].class,
                            "bytes",
                            (out, bytes) -> out.put(BYTES).bytes(Payload.wrap(bytes)),
                            in -> in.tag(BYTES, "bytes").bytes()),
                    entry(
                            Payload.class,
                            "bytes",
                            (out, bytes) -> out.put(BYTES).bytes(bytes),
                            in -> Payload.wrap(in.tag(BYTES, "bytes").bytes())),
                    entry(
                            Boolean.class,
                            "boolean",
                            (out, value) -> out.put(value ? TRUE : FALSE),
                            KeyScalar::readBoolean),
                    entry(Double.class, "double", KeyScalar::writeDouble, KeyScalar::readDouble),
                    entry(
                            UUID.class,
                            "UUID",
                            (out, id) ->
                                    out.put(ID)
                                            .fixed(id.getMostSignificantBits(), 8)
                                            .fixed(id.getLeastSignificantBits(), 8),
                            in -> new UUID(in.tag(ID, "a UUID").fixed(8), in.fixed(8))),
                    entry(
                            LocalDate.class,
                            "LocalDate",
                            (out, date) -> out.put(DATE).integer(date.toEpochDay()),
                            in -> LocalDate.ofEpochDay(readLong(in.tag(DATE, "a LocalDate")))),
                    entry(
                            Instant.class,
                            "Instant",
                            (out, time) ->
                                    out.put(INSTANT)
                                            .integer(time.getEpochSecond())
                                            .integer(time.getNano()),
                            in ->
                                    Instant.ofEpochSecond(
                                            readLong(in.tag(INSTANT, "an Instant")),
                                            in.integer(0, 999_999_999))));

    /** Returns null if keys cannot hold the type. */
    static @Nullable KeyScalar of(Class<?> type) {
        return type.isEnum() ? ofEnum(type.getEnumConstants()) : BY_CLASS.get(boxed(type));
    }

    static Class<?> boxed(Class<?> type) {
        return MethodType.methodType(type).wrap().returnType();
    }

    static boolean isInteger(Class<?> boxed) {
        KeyScalar scalar = BY_CLASS.get(boxed);
        return scalar != null && INTEGERS.contains(scalar.name);
    }

    /**
     * Stores the ordinal, so that rows sort as the constants compare. A constant that moves is
     * detected, whereas nothing could detect that an order by name is not the intended one.
     */
    private static KeyScalar ofEnum(Object[] constants) {
        return new KeyScalar(
                "enum",
                Stream.of(constants).map(constant -> ((Enum<?>) constant).name()).toList(),
                KeyScalar::writeEnum,
                in -> constants[(int) in.tag(ENUM, "an enum").integer(0, constants.length - 1)]);
    }

    @SuppressWarnings("EnumOrdinal") // KeyLayout detects a changed ordinal
    private static void writeEnum(KeyWriter out, Object constant) {
        out.put(ENUM).integer(((Enum<?>) constant).ordinal());
    }

    private static <T> Map.Entry<Class<?>, KeyScalar> entry(
            Class<T> type,
            String name,
            BiConsumer<KeyWriter, T> writer,
            Function<KeyReader, Object> reader) {
        return Map.entry(
                type,
                new KeyScalar(
                        name,
                        List.of(),
                        (out, value) -> writer.accept(out, type.cast(value)),
                        reader));
    }

    private static Map.Entry<Class<?>, KeyScalar> integer(
            Class<?> type, String name, long max, LongFunction<Object> box) {
        return Map.entry(
                type,
                new KeyScalar(
                        name,
                        List.of(),
                        (out, value) -> out.integer(((Number) value).longValue()),
                        in -> box.apply(in.integer(-max - 1, max))));
    }

    private static long readLong(KeyReader in) {
        return in.integer(Long.MIN_VALUE, Long.MAX_VALUE);
    }

    private static boolean readBoolean(KeyReader in) {
        int tag = in.next();
        in.require(tag == FALSE || tag == TRUE, "a boolean");
        return tag == TRUE;
    }

    private static void writeDouble(KeyWriter out, double value) {
        long bits = Double.doubleToLongBits(value); // the same for every NaN
        out.put(DOUBLE).fixed(bits < 0 ? ~bits : bits ^ Long.MIN_VALUE, 8);
    }

    private static double readDouble(KeyReader in) {
        long stored = in.tag(DOUBLE, "a double").fixed(8);
        long bits = stored < 0 ? stored ^ Long.MIN_VALUE : ~stored;
        double value = Double.longBitsToDouble(bits);
        in.require(Double.doubleToLongBits(value) == bits, "a double");
        return value;
    }
}
