package dev.lockstep.raft.jackson;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.NumberOutput;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.Currency;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A value that is one JSON token. */
final class ScalarShape<T> extends Shape {
    /** Larger exponents would let a short command start a computation without end. */
    private static final int MAX_REQUEST_SCALE = 1000;

    private static final Map<Class<?>, Shape> BUILT_IN = new HashMap<>();

    enum Syntax {
        STRING,
        /** A string that may not parse to an equal value, which is checked when it is written. */
        CHECKED_STRING,
        BOOLEAN,
        INTEGER,
        DECIMAL,
        /** A number, or a string for NaN and the infinities. */
        FLOATING
    }

    static {
        add(String.class, Syntax.STRING, text -> text);
        add(UUID.class, Syntax.STRING, UUID::fromString);
        add(Instant.class, Syntax.STRING, Instant::parse);
        add(Duration.class, Syntax.STRING, Duration::parse);
        add(LocalDate.class, Syntax.STRING, LocalDate::parse);
        add(LocalTime.class, Syntax.STRING, LocalTime::parse);
        add(LocalDateTime.class, Syntax.STRING, LocalDateTime::parse);
        add(OffsetDateTime.class, Syntax.STRING, OffsetDateTime::parse);
        add(ZoneOffset.class, Syntax.STRING, ZoneOffset::of);
        add(
                ZoneId.class,
                Syntax.STRING,
                Zones::parseZone,
                ZoneId::getId,
                Comparator.comparing(ZoneId::getId));
        add(
                ZonedDateTime.class,
                Syntax.STRING,
                Zones::parseTime,
                Zones::format,
                ZonedDateTime::compareTo);
        // YearMonth.parse refuses what toString returns for a year after 9999.
        add(
                YearMonth.class,
                Syntax.STRING,
                text -> YearMonth.from(LocalDate.parse(text + "-01")),
                ScalarShape::yearMonth,
                YearMonth::compareTo);
        add(
                Currency.class,
                Syntax.STRING,
                ScalarShape::currency,
                Currency::getCurrencyCode,
                Comparator.comparing(Currency::getCurrencyCode));
        BUILT_IN.put(URI.class, ofText(URI.class, URI::create, Uris::canonical));
        add(BigInteger.class, Syntax.INTEGER, BigInteger::new);
        add(Boolean.class, Syntax.BOOLEAN, Boolean::valueOf).addPrimitive(boolean.class, false);
        add(Byte.class, Syntax.INTEGER, Byte::valueOf).addPrimitive(byte.class, (byte) 0);
        add(Short.class, Syntax.INTEGER, Short::valueOf).addPrimitive(short.class, (short) 0);
        add(Integer.class, Syntax.INTEGER, Integer::valueOf).addPrimitive(int.class, 0);
        add(Long.class, Syntax.INTEGER, Long::valueOf).addPrimitive(long.class, 0L);
        add(Character.class, Syntax.STRING, ScalarShape::character).addPrimitive(char.class, '\0');
        // Double.toString changed in Java 19. This is the shortest form on every JDK.
        add(
                        Double.class,
                        Syntax.FLOATING,
                        Double::valueOf,
                        d -> NumberOutput.toString(d, true),
                        Double::compare)
                .addPrimitive(double.class, 0.0);
        add(
                        Float.class,
                        Syntax.FLOATING,
                        Float::valueOf,
                        f -> NumberOutput.toString(f, true),
                        Float::compare)
                .addPrimitive(float.class, 0.0f);
        add(
                BigDecimal.class,
                Syntax.DECIMAL,
                BigDecimal::new,
                BigDecimal::toString,
                Comparator.<BigDecimal>naturalOrder().thenComparingInt(BigDecimal::scale));
        add(
                byte[].class,
                Syntax.STRING,
                Base64.getDecoder()::decode,
                Base64.getEncoder()::encodeToString,
                Arrays::compare);
    }

    private final Class<T> type;
    private final Syntax syntax;
    private final Function<String, T> parse;
    private final Function<T, String> format;
    private final Comparator<? super T> order;
    private final @Nullable T zero;

    /** Null unless this is an enum. */
    private @Nullable StoredNames<T> constants;

    /** For a boxed Kotlin value class, the shape of its underlying value. Otherwise this one. */
    private ScalarShape<?> stored = this;

    private Function<Object, Object> unbox = Function.identity();

    private ScalarShape(
            Class<T> type,
            Syntax syntax,
            Function<String, T> parse,
            Function<T, String> format,
            Comparator<? super T> order,
            @Nullable T zero) {
        this.type = type;
        this.syntax = syntax;
        this.parse = parse;
        this.format = format;
        this.order = order;
        this.zero = zero;
    }

    static @Nullable Shape builtIn(Class<?> type) {
        return BUILT_IN.get(type);
    }

    /** Returns the shape of a value that is stored as a string and ordered by that string. */
    static <T> Shape ofText(Class<T> type, Function<String, T> parse, Function<T, String> format) {
        return new ScalarShape<>(
                type, Syntax.CHECKED_STRING, parse, format, Comparator.comparing(format), null);
    }

    /** Returns the shape of an enum, which is stored by name and ordered as in an EnumSet. */
    static <T> Shape ofEnum(Class<T> type) {
        StoredNames<T> constants = new StoredNames<>("constant", type);
        Map<T, String> names = new HashMap<>();
        for (T constant : type.getEnumConstants()) {
            names.put(
                    constant,
                    constants.add(Shapes.field(type, ((Enum<?>) constant).name()), constant));
        }
        ScalarShape<T> shape =
                new ScalarShape<>(
                        type,
                        Syntax.STRING,
                        constants::get,
                        constant -> Objects.requireNonNull(names.get(constant)),
                        (a, b) -> compareConstants(a, b),
                        null);
        shape.constants = constants;
        return shape;
    }

    /**
     * Returns the shape of a Kotlin value class that has the bytes, the order and the hash of its
     * underlying value, or null unless that is an immutable scalar and never null.
     */
    static <T> @Nullable Shape ofValueClass(Class<T> type, RecordShape record) {
        RecordShape.Component only = record.components().getFirst();
        if (!(only.shape() instanceof ScalarShape<?> inner)
                || inner.type.isArray()
                || only.absence().allowsNull()) {
            return null;
        }
        Function<Object, Object> unbox = KotlinClasses.unboxer(type);
        ScalarShape<T> shape =
                new ScalarShape<>(
                        type,
                        inner.syntax,
                        text -> type.cast(record.create(new Object[] {inner.parse.apply(text)})),
                        value -> inner.canonicalText(unbox.apply(value)),
                        (a, b) -> inner.compareValues(unbox.apply(a), unbox.apply(b)),
                        null);
        shape.stored = inner.stored;
        shape.unbox = unbox.andThen(inner.unbox);
        return shape;
    }

    /** Returns the shape of what is written, which differs only for a value class. */
    ScalarShape<?> stored() {
        return stored;
    }

    /** Returns a value as {@link #stored} describes it. */
    @SuppressWarnings("ReferenceEquality") // spares all other scalars the call
    Object unboxed(Object value) {
        return stored == this ? value : unbox.apply(value);
    }

    private String canonicalText(Object value) {
        return format.apply(type.cast(value));
    }

    @SuppressWarnings("EnumOrdinal") // the declared order is the one that applications expect
    private static int compareConstants(Object a, Object b) {
        return Integer.compare(((Enum<?>) a).ordinal(), ((Enum<?>) b).ordinal());
    }

    private static <T extends Comparable<? super T>> ScalarShape<T> add(
            Class<T> type, Syntax syntax, Function<String, T> parse) {
        return add(type, syntax, parse, Object::toString, Comparator.<T>naturalOrder());
    }

    private static <T> ScalarShape<T> add(
            Class<T> type,
            Syntax syntax,
            Function<String, T> parse,
            Function<T, String> format,
            Comparator<T> order) {
        ScalarShape<T> shape = new ScalarShape<>(type, syntax, parse, format, order, null);
        BUILT_IN.put(type, shape);
        return shape;
    }

    private void addPrimitive(Class<T> primitive, T zero) {
        BUILT_IN.put(primitive, new ScalarShape<>(type, syntax, parse, format, order, zero));
    }

    /** Returns the built-in shape of the class with this simple name, if there is one. */
    static @Nullable Shape builtInNamed(String name) {
        for (Map.Entry<Class<?>, Shape> each : BUILT_IN.entrySet()) {
            if (each.getKey().getSimpleName().equals(name)) {
                return each.getValue();
            }
        }
        return null;
    }

    boolean isBuiltIn() {
        return BUILT_IN.containsValue(this);
    }

    @Nullable StoredNames<T> constants() {
        return constants;
    }

    Syntax syntax() {
        return syntax;
    }

    Class<T> type() {
        return type;
    }

    /** Returns the text of a value in the state. */
    String text(Object value) {
        // The logic can see how a URI is spelled, so the state keeps the spelling.
        return stored.type == URI.class
                ? unboxed(value).toString()
                : format.apply(type.cast(value));
    }

    Function<String, T> parser() {
        return parse;
    }

    boolean isValueType() {
        return syntax == Syntax.CHECKED_STRING && type != URI.class;
    }

    @Nullable T parseOrNull(String text) {
        try {
            return parse.apply(text);
        } catch (RuntimeException invalid) {
            return null;
        }
    }

    private static Character character(String text) {
        if (text.length() != 1) {
            throw new IllegalArgumentException("expected one character but found " + text.length());
        }
        return text.charAt(0);
    }

    private static String yearMonth(YearMonth month) {
        String date = month.atDay(1).toString();
        return date.substring(0, date.lastIndexOf('-'));
    }

    private static Currency currency(String code) {
        try {
            return Currency.getInstance(code);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "this JDK does not know the currency code. If a newer JDK wrote it, update this one",
                    e);
        }
    }

    private static boolean isNonFinite(String text) {
        return text.equals("NaN") || text.equals("Infinity") || text.equals("-Infinity");
    }

    @Override
    void writeValue(Object value, JsonGenerator out, Purpose purpose) throws IOException {
        if (value instanceof StandIns.OfArray array) {
            array.write(out);
            return;
        }
        String text = checkedText(value, purpose);
        if (isQuoted(text)) {
            out.writeString(text);
        } else {
            out.writeRawValue(text);
        }
    }

    /** Returns the text to write, and throws if storing it would lose data. */
    String checkedText(Object value, Purpose purpose) {
        String text = purpose == Purpose.STATE ? text(value) : format.apply(type.cast(value));
        if (syntax == Syntax.CHECKED_STRING
                && !purpose.isOutput()
                && !parse.apply(text).equals(value)) {
            throw new IllegalArgumentException(
                    "the text of a "
                            + type.getName()
                            + " parses to a different value, so storing it would lose data");
        }
        return text;
    }

    boolean isQuoted(String text) {
        return syntax == Syntax.STRING
                || syntax == Syntax.CHECKED_STRING
                || (syntax == Syntax.FLOATING && isNonFinite(text));
    }

    @Override
    Object readValue(JsonParser in, Purpose purpose) throws IOException {
        JsonToken token = in.currentToken();
        boolean matches =
                token != null
                        && switch (syntax) {
                            case STRING, CHECKED_STRING -> token == JsonToken.VALUE_STRING;
                            case BOOLEAN -> token.isBoolean();
                            case INTEGER -> token == JsonToken.VALUE_NUMBER_INT;
                            case DECIMAL -> token.isNumeric();
                            case FLOATING -> token.isNumeric() || isNonFinite(in.getText());
                        };
        if (!matches) {
            throw new IllegalArgumentException(
                    "expected " + type.getSimpleName() + " but found " + token);
        }
        if (type == byte[].class && in instanceof SnapshotParser snapshot) {
            byte[] marked = snapshot.markedArray();
            if (marked != null) {
                return marked;
            }
        }
        T value = parse.apply(in.getText());
        if (purpose == Purpose.REQUEST
                && syntax == Syntax.DECIMAL
                && unboxed(value) instanceof BigDecimal decimal
                && Math.abs((long) decimal.scale()) > MAX_REQUEST_SCALE
                // Another spelling cannot come from the encoder.
                && (purpose.isLimited() || !decimal.toString().equals(in.getText()))) {
            throw new IllegalArgumentException(
                    "the scale of a BigDecimal ("
                            + decimal.scale()
                            + ") must be within "
                            + MAX_REQUEST_SCALE
                            + " of zero");
        }
        return value;
    }

    @Override
    Object copyValue(Object value, boolean initial) {
        return value instanceof byte[] bytes ? bytes.clone() : value;
    }

    @Override
    int compareValues(Object a, Object b) {
        return a instanceof StandIns.OfArray array
                ? array.compareTo((StandIns.OfArray) b)
                : order.compare(type.cast(a), type.cast(b));
    }

    @Override
    @Nullable Object empty() {
        return zero;
    }

    @Override
    boolean isEmpty(Object value, Purpose purpose) {
        return value.equals(zero);
    }
}
