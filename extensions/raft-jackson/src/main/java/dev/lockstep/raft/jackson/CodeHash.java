package dev.lockstep.raft.jackson;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Currency;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Hashes what decides whether a command decodes, beyond its shape: the JDK, the application's
 * {@link CodeFiles}, and the parsers of value types with the values that they captured. A needless
 * difference costs a round trip per batch, and a missed one can halt replicas, so the hash covers
 * more than decoding runs.
 */
final class CodeHash {
    /** Reaches the values of an application's parser that wraps another, and ends at a cycle. */
    private static final int MAX_DEPTH = 6;

    /**
     * A lambda's name differs between processes, so those of a class are numbered as they appear.
     */
    private static final ClassValue<List<Class<?>>> LAMBDAS =
            new ClassValue<>() {
                @Override
                protected List<Class<?>> computeValue(Class<?> host) {
                    return new ArrayList<>();
                }
            };

    private final SortedSet<String> parts = new TreeSet<>();
    private final Set<Class<?>> classes = new HashSet<>();

    private CodeHash() {}

    /** Returns the hash, which is not 0. */
    static long of(List<Shape> shapes) {
        CodeHash hash = new CodeHash();
        shapes.forEach(hash::add);
        CRC32C parts = new CRC32C();
        parts.update((Runtime.version() + " " + hash.parts).getBytes(UTF_8));
        return (CodeFiles.hash(hash.classes) + (parts.getValue() << 31)) | Long.MIN_VALUE;
    }

    private void add(Shape shape) {
        if (shape instanceof RecordShape record) {
            parts.add(name(record.type()));
        } else if (shape instanceof ScalarShape<?> declared) {
            ScalarShape<?> scalar = declared.stored();
            if (!scalar.equals(declared)) { // a value class can check its value
                parts.add(name(declared.type()));
            }
            if (scalar.isValueType()) {
                parts.add(name(scalar.type()) + describe(scalar.parser(), 0));
            } else if (scalar.type() == Currency.class) { // a file can add to those of the JDK
                Currency.getAvailableCurrencies()
                        .forEach(each -> parts.add(each.getCurrencyCode()));
            }
        }
    }

    private String describe(@Nullable Object value, int depth) {
        if (value == null || depth == MAX_DEPTH) {
            return "";
        }
        if (value instanceof String
                || value instanceof Number
                || value instanceof Boolean
                || value instanceof Character
                || value instanceof Enum
                || value instanceof Pattern) {
            return value.toString();
        }
        if (value instanceof Map.Entry<?, ?> entry) {
            return describe(entry.getKey(), depth) + "=" + describe(entry.getValue(), depth);
        }
        Object[] elements =
                value instanceof Object[] array
                        ? array
                        : value instanceof Collection<?> all
                                ? all.toArray()
                                : value instanceof Map<?, ?> map ? map.entrySet().toArray() : null;
        if (elements != null) {
            return Stream.of(elements)
                    .map(each -> describe(each, depth + 1))
                    .sorted()
                    .toList()
                    .toString();
        }
        Class<?> type = value.getClass();
        if (!(value instanceof Function || type.isHidden() || Structure.isRecordLike(type))) {
            // A captured service holds objects that change, and differ on each host.
            return name(type);
        }
        StringJoiner text = new StringJoiner(",", name(type) + "(", ")");
        for (Field field : type.getDeclaredFields()) {
            int modifiers = field.getModifiers();
            if (Modifier.isFinal(modifiers)
                    && !Modifier.isStatic(modifiers)
                    && field.trySetAccessible()) {
                try {
                    text.add(describe(field.get(value), depth + 1));
                } catch (IllegalAccessException e) {
                    throw new IllegalStateException(e);
                }
            }
        }
        return text.toString();
    }

    private String name(Class<?> type) {
        Class<?> declared = type.isHidden() ? type.getNestHost() : type;
        classes.add(declared);
        if (!type.isHidden()) {
            return type.getName();
        }
        List<Class<?>> lambdas = LAMBDAS.get(declared);
        synchronized (lambdas) {
            if (!lambdas.contains(type)) {
                lambdas.add(type);
            }
            return declared.getName() + "#" + lambdas.indexOf(type);
        }
    }
}
