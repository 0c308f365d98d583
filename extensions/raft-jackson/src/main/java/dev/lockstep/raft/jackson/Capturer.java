package dev.lockstep.raft.jackson;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Takes one {@link Capture}. This runs on the apply thread, so it leaves all it can to readers. */
final class Capturer {
    /** Smaller collections are cheaper to capture again than to look up by identity. */
    private static final int MIN_LINKED_SIZE = 32;

    private static final Class<?> SHORT_LIST = List.of(1).getClass();
    private static final Class<?> LONG_LIST = List.of(1, 2, 3).getClass();
    private static final Class<?> SHORT_SET = Set.of(1).getClass();
    private static final Class<?> LONG_SET = Set.of(1, 2, 3).getClass();
    private static final Class<?> SHORT_MAP = Map.of(1, 1).getClass();
    private static final Class<?> LONG_MAP = Map.of(1, 1, 2, 2).getClass();

    private record Occurrence(Layout layout, int slot) {}

    private final Capture capture;
    private final Function<byte[], Object> arrays;
    private final IdentityHashMap<Object, Occurrence> large = new IdentityHashMap<>();

    private Capturer(Layout root, Function<byte[], Object> arrays) {
        this.arrays = arrays;
        this.capture = new Capture(root);
    }

    /**
     * Captures a state.
     *
     * @param arrays returns what the capture keeps of an array
     * @throws IllegalArgumentException if it cannot be stored, with the path to the reason
     */
    static Capture capture(Layout root, Object state, Function<byte[], Object> arrays) {
        Capturer capturer = new Capturer(root, arrays);
        try {
            capturer.add(root, state);
            return capturer.capture;
        } catch (RuntimeException e) {
            throw StatePath.failure(capturer.capture, capturer.capture.size() - 1, e);
        } catch (StackOverflowError e) {
            throw StatePath.failure(capturer.capture, capturer.capture.size() - 1, tooDeep());
        }
    }

    static IllegalArgumentException tooDeep() {
        return new IllegalArgumentException("the state contains itself or nests too deeply");
    }

    /** Returns whether a class is one of those of {@code List.of}, {@code Set.of} and so on. */
    static boolean isImmutable(Class<?> type) {
        return type == SHORT_LIST
                || type == LONG_LIST
                || type == SHORT_SET
                || type == LONG_SET
                || type == SHORT_MAP
                || type == LONG_MAP;
    }

    private void add(Layout layout, @Nullable Object value) {
        if (!layout.mutable || value == null) {
            capture.add(value);
        } else {
            addMutable(layout, value);
        }
    }

    private void addMutable(Layout layout, Object value) {
        switch (layout.kind) {
            case SEALED -> add(layout.of(value), value);
            case RECORD -> addRecord(layout, value);
            case SEQUENCE, SET, MAP -> addCollection(layout, value);
            case OPTIONAL -> {
                int slot = capture.open(value);
                add(layout.parts[0], ((Optional<?>) value).orElse(null));
                capture.close(slot);
            }
            case COPIED, SCALAR -> {
                int slot = capture.open(value);
                capture.add(arrays.apply((byte[]) value));
                capture.close(slot);
            }
        }
    }

    private void addRecord(Layout layout, Object record) {
        int slot = capture.open(record);
        Layout[] parts = layout.parts;
        for (int i = 0; i < parts.length; i++) {
            if (parts[i].mutable) {
                add(parts[i], layout.components[i].of(record));
            }
        }
        capture.close(slot);
    }

    private void addCollection(Layout layout, Object value) {
        Layout first = layout.parts[0];
        Layout last = layout.parts[layout.parts.length - 1];
        if (isImmutable(value.getClass()) && !first.mutable && !last.mutable) {
            capture.add(value);
            return;
        }
        int size =
                layout.kind == Layout.Kind.MAP
                        ? ((Map<?, ?>) value).size()
                        : value instanceof ArrayList<?> list
                                ? list.size()
                                : ((Collection<?>) value).size();
        if (size >= MIN_LINKED_SIZE && addLink(layout, value)) {
            return;
        }
        int slot = capture.open(value);
        if (layout.isKeyed()) {
            capture.add(orderOf((KeyedShape) layout.shape, value));
            addKeyed(layout, value);
        } else if (value instanceof ArrayList<?> list) {
            for (int i = 0; i < size; i++) {
                add(first, list.get(i));
            }
        } else {
            for (Object element : SequenceShape.inOrder(value)) {
                add(first, element);
            }
        }
        capture.close(slot);
    }

    private boolean addLink(Layout layout, Object value) {
        Occurrence earlier = large.get(value);
        if (earlier == null || !earlier.layout().equals(layout)) {
            large.put(value, new Occurrence(layout, capture.size()));
            return false;
        }
        capture.link(value, earlier.slot());
        if (capture.isOpen(earlier.slot())) {
            throw tooDeep();
        }
        return true;
    }

    private void addKeyed(Layout layout, Object value) {
        Layout keys = layout.parts[0];
        if (layout.kind == Layout.Kind.SET) {
            if (value instanceof LazilyOrdered lazy) {
                lazy.forEachUnordered((key, unused) -> add(keys, key));
            } else {
                for (Object key : (Set<?>) value) {
                    add(keys, key);
                }
            }
        } else if (value instanceof LazilyOrdered lazy) {
            lazy.forEachUnordered((key, item) -> addEntry(layout, key, item));
        } else {
            ((Map<?, ?>) value).forEach((key, item) -> addEntry(layout, key, item));
        }
    }

    private void addEntry(Layout map, @Nullable Object key, @Nullable Object value) {
        add(map.parts[0], key);
        add(map.parts[1], value);
    }

    /** Spares the common classes the general check, which allocates a view and a spliterator. */
    private static Order orderOf(KeyedShape shape, Object value) {
        Class<?> type = value.getClass();
        if (type == HashMap.class || type == HashSet.class || value instanceof LazilyOrdered) {
            return shape.declared();
        }
        if (value instanceof LinkedHashMap<?, ?> linked) {
            if (!ignoresAccess(linked)) {
                KeyedShape.checkInsertionOrder(linked);
            }
            return Order.INSERTION;
        }
        return shape.orderOf(value, Purpose.STATE);
    }

    /** Returns true if reading the first key proves insertion order, which avoids a clone. */
    @SuppressWarnings({"NonApiType", "ReferenceEquality"}) // the same key must stay first
    private static boolean ignoresAccess(LinkedHashMap<?, ?> map) {
        if (map.getClass() != LinkedHashMap.class || map.size() < 2) {
            return false;
        }
        Object first = map.keySet().iterator().next();
        boolean found = map.get(first) != null;
        if (map.keySet().iterator().next() == first) {
            return found;
        }
        // The read moved the first key to the end. Reading the others undoes that.
        new ArrayList<>(map.keySet()).subList(0, map.size() - 1).forEach(map::get);
        return false;
    }
}
