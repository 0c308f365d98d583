package dev.lockstep.raft.jackson;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the 64-bit hash of one {@link Capture}.
 *
 * <p>A different hash halts a replica, so the hash covers only what every snapshot keeps: stored
 * names and values, and the order of lists, queues and declared linked sets and maps. It ignores
 * classes, identities, ordinals, the positions of components, and {@code hashCode}.
 */
final class StateDigest {
    /** Increase this with any change to the hash of any value. */
    static final long VERSION = 1;

    static final long NULL = 0x6a09e667f3bcc908L;

    private static final long TRUE = ofText("true");
    private static final long FALSE = ofText("false");

    /** The slot of a value that cannot change, and so is read directly. */
    static final int CONSTANT = -1;

    /** The hash of a value with fewer parts is cheaper to compute again than to remember. */
    static final int MIN_REMEMBERED_WORK = 64;

    private static final int MAX_REMEMBERED = 1 << 16;

    private final Capture capture;

    /** The hashes of each layout's names, or of an enum's constants. */
    private final long[][] names;

    /** The hashes of each layout's large values, in case the state shares them. */
    private final List<IdentityHashMap<Object, Long>> remembered = new ArrayList<>();

    private long work;

    StateDigest(List<Layout> layouts, Capture capture) {
        this.capture = capture;
        this.names = new long[layouts.size()][];
        for (Layout layout : layouts) {
            names[layout.id] = namesOf(layout).mapToLong(StateDigest::ofText).toArray();
            remembered.add(new IdentityHashMap<>(1));
        }
    }

    private static Stream<String> namesOf(Layout layout) {
        if (layout.shape instanceof ScalarShape<?> scalar && scalar.constants() != null) {
            return Stream.of(scalar.type().getEnumConstants()).map(scalar::text);
        }
        return Stream.of(layout.names);
    }

    static long of(List<Layout> layouts, Capture capture) {
        return new StateDigest(layouts, capture).at(capture.root, 0);
    }

    /** Returns a fingerprint of the stored names and types, and of this class's version. */
    static long scheme(Layout root) {
        long scheme = combine(VERSION, describe(root, StateDigest::ofScalarType, new HashMap<>()));
        return scheme == 0 ? 1 : scheme;
    }

    /** Returns a fingerprint of a type, given those of its scalars. */
    static long describe(Layout layout, ToLongFunction<Layout> scalars, Map<Layout, Integer> seen) {
        Integer earlier = seen.putIfAbsent(layout, seen.size());
        if (earlier != null) {
            return earlier;
        }
        long hash = ofText(layout.kind.name());
        if (layout.shape instanceof KeyedShape keyed) {
            hash = combine(hash, ofText(keyed.declared().storedName));
        } else if (layout.shape instanceof ScalarShape<?>) {
            hash += scalars.applyAsLong(layout);
        }
        boolean named = layout.names.length > 0;
        Stream<Integer> parts = IntStream.range(0, layout.parts.length).boxed();
        if (named) {
            parts = parts.sorted(Comparator.comparing(part -> layout.names[part]));
        }
        for (int part : parts.toList()) {
            hash = combine(hash, named ? ofText(layout.names[part]) : 0);
            hash = combine(hash, describe(layout.parts[part], scalars, seen));
        }
        return hash;
    }

    private static long ofScalarType(Layout layout) {
        ScalarShape<?> scalar = ((ScalarShape<?>) layout.shape).stored();
        Object[] constants = scalar.type().getEnumConstants();
        return constants == null
                ? ofText(scalar.type().getSimpleName())
                : Stream.of(constants).mapToLong(c -> ofText(scalar.text(c))).sum();
    }

    /** Returns the hash of the stored name of a component or subtype. */
    long name(Layout layout, int part) {
        return names[layout.id][part];
    }

    /** Returns the slot that a value's contents follow, or {@link #CONSTANT}. */
    int contents(int slot) {
        return capture.isConstant(slot) ? CONSTANT : capture.resolve(slot);
    }

    private long at(Layout layout, int slot) {
        return of(layout, capture.value(slot), contents(slot));
    }

    /** Returns the hash of a value, given the slot of its {@link #contents}. */
    long of(Layout layout, @Nullable Object value, int slot) {
        work++;
        if (value == null) {
            return NULL;
        }
        IdentityHashMap<Object, Long> known = remembered.get(layout.id);
        Long earlier = known.isEmpty() ? null : known.get(value);
        if (earlier != null) {
            return earlier;
        }
        long before = work;
        long hash =
                switch (layout.kind) {
                    case SCALAR -> ofLeaf(layout, value);
                    case COPIED -> (Long) capture.original(slot + 1);
                    case RECORD -> ofRecord(layout, value, slot);
                    case SEALED -> {
                        int part = layout.subtypeOf(value);
                        yield combine(names[layout.id][part], of(layout.parts[part], value, slot));
                    }
                    case OPTIONAL -> combine(1, ofContent(layout.parts[0], value, slot));
                    case SEQUENCE, SET, MAP ->
                            slot == CONSTANT ? ofConstant(layout, value) : ofItems(layout, slot);
                };
        if (makeSpaceIfLarge(known, work - before)) {
            known.put(value, hash);
        }
        return hash;
    }

    /** Returns whether a result that took this much work should be added to those remembered. */
    private static boolean makeSpaceIfLarge(Map<?, ?> known, long work) {
        if (work < MIN_REMEMBERED_WORK) {
            return false;
        }
        if (known.size() == MAX_REMEMBERED) {
            known.clear();
        }
        return true;
    }

    private long ofContent(Layout content, Object optional, int slot) {
        return slot == CONSTANT
                ? of(content, ((Optional<?>) optional).orElse(null), CONSTANT)
                : at(content, slot + 1);
    }

    private long ofRecord(Layout layout, Object record, int slot) {
        long sum = 0;
        int at = slot + 1;
        for (int i = 0; i < layout.parts.length; i++) {
            Layout part = layout.parts[i];
            long hash;
            if (part.mutable) {
                hash = at(part, at);
                at = capture.next(at);
            } else {
                hash = of(part, layout.components[i].of(record), CONSTANT);
            }
            sum += combine(names[layout.id][i], hash);
        }
        return sum;
    }

    private long ofItems(Layout layout, int slot) {
        long hash = 0;
        for (int at = Capture.firstItem(layout, slot), end = capture.next(slot); at < end; ) {
            long item = at(layout.parts[0], at);
            at = capture.next(at);
            if (layout.kind == Layout.Kind.MAP) {
                item = combine(item, at(layout.parts[1], at));
                at = capture.next(at);
            }
            hash = withItem(layout, hash, item);
        }
        return hash;
    }

    private long ofConstant(Layout layout, Object collection) {
        long hash = 0;
        if (layout.kind == Layout.Kind.MAP) {
            for (Map.Entry<?, ?> entry : ((Map<?, ?>) collection).entrySet()) {
                long key = of(layout.parts[0], entry.getKey(), CONSTANT);
                long value = of(layout.parts[1], entry.getValue(), CONSTANT);
                hash = withItem(layout, hash, combine(key, value));
            }
        } else {
            for (Object element : (Collection<?>) collection) {
                hash = withItem(layout, hash, of(layout.parts[0], element, CONSTANT));
            }
        }
        return hash;
    }

    static long withItem(Layout collection, long hash, long item) {
        boolean unordered = isUnordered(collection);
        return unordered ? hash + combine(0, item) : combine(hash, item);
    }

    static boolean isUnordered(Layout collection) {
        return collection.shape instanceof KeyedShape keyed && keyed.declared() != Order.INSERTION;
    }

    /** Hashes the stored text, or for common types the numbers that determine it. */
    @SuppressWarnings("EnumOrdinal") // only an index into the hashes of the names
    private long ofLeaf(Layout layout, Object declared) {
        ScalarShape<?> scalar = (ScalarShape<?>) layout.shape;
        Object value = scalar.unboxed(declared);
        if (value instanceof Long || value instanceof Integer) {
            return ((Number) value).longValue();
        } else if (value instanceof Boolean flag && scalar.syntax() == ScalarShape.Syntax.BOOLEAN) {
            return flag ? TRUE : FALSE;
        } else if (value instanceof Enum<?> constant && names[layout.id].length > 0) {
            return names[layout.id][constant.ordinal()];
        } else if (value instanceof Instant instant) {
            return combine(instant.getEpochSecond(), instant.getNano());
        } else if (value instanceof UUID id) {
            return combine(id.getMostSignificantBits(), id.getLeastSignificantBits());
        } else if (value instanceof BigDecimal decimal) {
            // Its toString would keep the text in the state's heap.
            byte[] digits = decimal.unscaledValue().toByteArray();
            work += digits.length / Long.BYTES;
            return combine(decimal.scale(), ofBytes(digits));
        }
        String text = scalar.stored().text(value);
        work += text.length() / Long.BYTES;
        return ofText(text);
    }

    /** Returns the hash of an array, which a capture for this class holds instead of a copy. */
    static long ofBytes(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        long hash = bytes.length;
        while (buffer.remaining() >= Long.BYTES) {
            hash = combine(hash, buffer.getLong());
        }
        long rest = 0;
        while (buffer.hasRemaining()) {
            rest = rest << Byte.SIZE | Byte.toUnsignedLong(buffer.get());
        }
        return combine(hash, rest);
    }

    static long ofText(String text) {
        long hash = text.length();
        long block = 0;
        for (int i = 0; i < text.length(); i++) {
            block = block << Character.SIZE | text.charAt(i);
            if (i % 4 == 3) {
                hash = combine(hash, block);
                block = 0;
            }
        }
        return combine(hash, block);
    }

    /** The first is mixed before they meet, so that small numbers cannot cancel out. */
    static long combine(long first, long second) {
        return mix(mix(first + 0x9e3779b97f4a7c15L) + second);
    }

    /** The finalizer of SplitMix64: a bijection in which each bit affects all others. */
    private static long mix(long x) {
        x = (x ^ (x >>> 30)) * 0xbf58476d1ce4e5b9L;
        x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
        return x ^ (x >>> 31);
    }
}
