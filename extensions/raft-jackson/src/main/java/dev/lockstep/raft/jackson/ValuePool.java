package dev.lockstep.raft.jackson;

import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.Spliterator;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Makes a restore share the values that a snapshot repeats. An immutable value is replaced by an
 * earlier one with the same content, and a list, set or map of such values becomes {@link
 * CopyOnWrite}. Sharing never changes behaviour: it ignores a record's own {@code equals}, and
 * respects order and scale.
 *
 * <p>The pool lasts for one restore and holds every candidate, at 11 to 21 bytes each, except short
 * scalars. Those are hardly larger than their slot, so a type's scalars are admitted only while
 * some of them repeat. A sample, chosen by hash, is always admitted and shows when they do.
 */
@SuppressWarnings("ReferenceEquality") // identity is the subject of this class
final class ValuePool {
    private static final int SAMPLE = 16;
    private static final int SHORT_TEXT = 40;
    private static final int INITIAL_CREDIT = 1 << 16;

    /** Bounds the work for values whose hashes collide. Further ones are not shared. */
    private static final int MAX_COLLISIONS = 16;

    /** The table grows in parts, so that growth never needs a second copy of the whole. */
    private static final int SEGMENT_BITS = 6;

    private enum Kind {
        /** Its {@code equals} tells apart all values that behave differently. */
        EXACT,
        OTHER_SCALAR,
        RECORD,
        OPTIONAL,
        UNMODIFIABLE,
        MUTABLE
    }

    /** How to inspect a class. The fields are those of a record. */
    private record Traits(Kind kind, List<Field> fields) {}

    private static final ClassValue<Traits> TRAITS =
            new ClassValue<>() {
                @Override
                protected Traits computeValue(Class<?> type) {
                    return traitsOf(type);
                }
            };

    /** A scalar whose {@code equals} may ignore a difference, with the text that it came from. */
    private record Parsed(Object value, Shape shape, String text) {}

    /** The content of {@link CopyOnWrite} collections. The state never holds it directly. */
    private record Content(Object collection) {}

    private static final class Segment {
        int[] hashes = new int[4];
        @Nullable Object[] values = new Object[4];
        int size;

        void grow() {
            int[] oldHashes = hashes;
            @Nullable Object[] oldValues = values;
            hashes = new int[oldHashes.length * 2];
            values = new Object[hashes.length];
            int mask = hashes.length - 1;
            for (int i = 0; i < oldHashes.length; i++) {
                if (oldHashes[i] != 0) {
                    int slot = oldHashes[i] & mask;
                    while (hashes[slot] != 0) {
                        slot = (slot + 1) & mask;
                    }
                    hashes[slot] = oldHashes[i];
                    values[slot] = oldValues[i];
                }
            }
        }
    }

    private final @Nullable Segment[] segments = new Segment[1 << SEGMENT_BITS];

    /** The number of short scalars that each shape may still add. */
    private final IdentityHashMap<Shape, long[]> credits = new IdentityHashMap<>();

    /** Finds a short scalar that repeats at once, such as a key that its value also holds. */
    private final @Nullable Object[] recent = new Object[256];

    static boolean hasExactEquals(Object value) {
        return value instanceof String || TRAITS.get(value.getClass()).kind() == Kind.EXACT;
    }

    Object scalar(Object value, Shape shape, int hash, int textLength) {
        int mixed = mix(hash);
        int slot = mixed & (recent.length - 1);
        Object last = recent[slot];
        if (last != null && same(last, value)) {
            return last;
        }
        long[] credit = credits.computeIfAbsent(shape, unused -> new long[] {INITIAL_CREDIT});
        boolean admit = credit[0] > 0 || textLength > SHORT_TEXT || (mixed >>> 8) % SAMPLE == 0;
        Object shared = intern(value, mixed, admit);
        if (shared != value) {
            credit[0] = Math.min(credit[0] + SAMPLE, INITIAL_CREDIT);
        } else if (credit[0] > 0) {
            credit[0]--;
        }
        recent[slot] = shared;
        return shared;
    }

    Object parsed(Object value, Shape shape, String text) {
        Parsed parsed = new Parsed(value, shape, text);
        return ((Parsed) scalar(parsed, shape, text.hashCode(), text.length())).value();
    }

    /** Takes a record or a collection, and a hash of its content. */
    Object composite(Object value, Shape shape, int hash) {
        if (shape instanceof RecordShape || shape instanceof SealedShape) {
            return isImmutable(value) ? intern(value, mix(hash), true) : value;
        }
        boolean plain =
                shape instanceof KeyedShape keyed
                        ? keyed.declared() == Order.CANONICAL
                        : shape instanceof SequenceShape sequence && !sequence.isQueue();
        if (!plain || sizeOf(value) == 0 || !holdsOnlyImmutable(value)) {
            return value;
        }
        return intern(value, mix(hash), true) instanceof Content content
                ? CopyOnWrite.of(content.collection(), shape)
                : value;
    }

    /** Never returns 0, which marks a free slot. */
    private static int mix(int hash) {
        int mixed = (hash ^ (hash >>> 16)) * 0x85EBCA6B;
        mixed = (mixed ^ (mixed >>> 13)) * 0xC2B2AE35;
        return mixed == 0 ? 1 : mixed ^ (mixed >>> 16);
    }

    /** Returns the value if it is new, else its earlier instance or a collection's content. */
    private Object intern(Object value, int hash, boolean admit) {
        Segment segment = segments[hash >>> (Integer.SIZE - SEGMENT_BITS)];
        if (segment == null) {
            segment = new Segment();
            segments[hash >>> (Integer.SIZE - SEGMENT_BITS)] = segment;
        }
        int mask = segment.hashes.length - 1;
        int slot = hash & mask;
        for (int collisions = 0; segment.hashes[slot] != 0; slot = (slot + 1) & mask) {
            if (segment.hashes[slot] != hash) {
                continue;
            }
            Object known = Objects.requireNonNull(segment.values[slot]);
            if (same(known instanceof Content content ? content.collection() : known, value)) {
                if (TRAITS.get(known.getClass()).kind() == Kind.MUTABLE) {
                    // The state holds the first instance, so the second becomes the content.
                    known = new Content(value);
                    segment.values[slot] = known;
                }
                return known;
            }
            if (++collisions == MAX_COLLISIONS) {
                return value;
            }
        }
        if (admit) {
            segment.hashes[slot] = hash;
            segment.values[slot] = value;
            if (++segment.size > mask - mask / 4 - 1) {
                segment.grow();
            }
        }
        return value;
    }

    private static boolean isImmutable(@Nullable Object value) {
        if (value == null || value instanceof String) {
            return true;
        }
        Traits traits = TRAITS.get(value.getClass());
        return switch (traits.kind()) {
            case EXACT, OTHER_SCALAR -> true;
            case MUTABLE -> false;
            case OPTIONAL -> isImmutable(((Optional<?>) value).orElse(null));
            case UNMODIFIABLE -> holdsOnlyImmutable(value);
            case RECORD -> {
                for (Field field : traits.fields()) {
                    if (!field.getType().isPrimitive() && !isImmutable(get(field, value))) {
                        yield false;
                    }
                }
                yield true;
            }
        };
    }

    private static boolean holdsOnlyImmutable(Object collection) {
        if (collection instanceof LazilyOrdered unordered) {
            boolean[] immutable = {true};
            unordered.forEachUnordered(
                    (key, value) ->
                            immutable[0] = immutable[0] && isImmutable(key) && isImmutable(value));
            return immutable[0];
        }
        if (collection instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                if (!isImmutable(entry.getKey()) || !isImmutable(entry.getValue())) {
                    return false;
                }
            }
            return true;
        }
        for (Object element : (Collection<?>) collection) {
            if (!isImmutable(element)) {
                return false;
            }
        }
        return true;
    }

    private static boolean same(@Nullable Object a, @Nullable Object b) {
        if (a == b || a == null || b == null || a.getClass() != b.getClass()) {
            return a == b;
        }
        if (a instanceof String) {
            return a.equals(b);
        }
        if (a instanceof Parsed first && b instanceof Parsed second) {
            return first.shape() == second.shape() && first.text().equals(second.text());
        }
        Traits traits = TRAITS.get(a.getClass());
        return switch (traits.kind()) {
            case EXACT -> a.equals(b);
            case OTHER_SCALAR -> false;
            case OPTIONAL -> same(((Optional<?>) a).orElse(null), ((Optional<?>) b).orElse(null));
            case UNMODIFIABLE, MUTABLE -> sameContent(a, b);
            case RECORD -> {
                for (Field field : traits.fields()) {
                    if (!same(get(field, a), get(field, b))) {
                        yield false;
                    }
                }
                yield true;
            }
        };
    }

    private static boolean sameContent(Object a, Object b) {
        if (a instanceof Map<?, ?> first && b instanceof Map<?, ?> second) {
            return sameContent(first.keySet(), second.keySet())
                    && sameContent(first.values(), second.values());
        }
        if (!(a instanceof Collection<?> first && b instanceof Collection<?> second)
                || first.size() != second.size()
                || (a instanceof Set<?> && sortingOf(first) != sortingOf(second))) {
            return false;
        }
        Iterator<?> others = second.iterator();
        for (Object element : first) {
            if (!same(element, others.next())) {
                return false;
            }
        }
        return true;
    }

    /** Returns an object that identifies how a set places and finds its elements. */
    private static Object sortingOf(Collection<?> set) {
        Spliterator<?> spliterator = set.spliterator();
        if (!spliterator.hasCharacteristics(Spliterator.SORTED)) {
            return Order.of(set);
        }
        return Objects.requireNonNullElse(spliterator.getComparator(), Order.NATURAL);
    }

    private static int sizeOf(Object value) {
        return value instanceof Map<?, ?> map ? map.size() : ((Collection<?>) value).size();
    }

    private static @Nullable Object get(Field field, Object record) {
        try {
            return field.get(record);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Traits traitsOf(Class<?> type) {
        if (!Structure.isRecordLike(type) && !KotlinClasses.isValueClass(type)) {
            return new Traits(kindOf(type), List.of());
        }
        List<Field> fields = Structure.fieldsOf(type);
        if (!fields.stream().allMatch(Field::trySetAccessible)) {
            return new Traits(Kind.OTHER_SCALAR, List.of()); // a library's value type
        }
        return new Traits(Kind.RECORD, fields);
    }

    private static Kind kindOf(Class<?> type) {
        String name = type.getName();
        if (Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type)) {
            return name.startsWith("java.util.ImmutableCollections$")
                            || name.startsWith(Collections.class.getName() + "$Unmodifiable")
                            || name.startsWith(Collections.class.getName() + "$Empty")
                    ? Kind.UNMODIFIABLE
                    : Kind.MUTABLE;
        }
        if (type.isArray()) {
            return Kind.MUTABLE;
        }
        if (type == Optional.class) {
            return Kind.OPTIONAL;
        }
        return name.startsWith("java.time.")
                        || Set.of(
                                        String.class,
                                        Boolean.class,
                                        Character.class,
                                        Byte.class,
                                        Short.class,
                                        Integer.class,
                                        Long.class,
                                        Float.class,
                                        Double.class,
                                        BigInteger.class,
                                        BigDecimal.class,
                                        UUID.class)
                                .contains(type)
                ? Kind.EXACT
                : Kind.OTHER_SCALAR;
    }
}
