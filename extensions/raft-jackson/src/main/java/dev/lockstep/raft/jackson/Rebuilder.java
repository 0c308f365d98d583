package dev.lockstep.raft.jackson;

import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns a {@link Capture} back into values that shapes can write.
 *
 * <p>Records with mutable contents pass through their constructors, as they will in a restore. A
 * state that a constructor refuses thus fails the snapshot, instead of replacing the log with a
 * snapshot that cannot be loaded. Large collections become {@link CapturedViews}, which rebuild one
 * element at a time, so the heap does not hold the state twice.
 *
 * <p>Values that can hold arrays are rebuilt only for that check, and written as {@link StandIns}.
 * They refer to the state's own arrays, since they would otherwise keep a copy of each.
 */
final class Rebuilder {
    /** A collection with fewer slots is copied, so that a constructor gets the usual classes. */
    private static final int MIN_VIEW_SLOTS = 1024;

    private final Capture capture;

    /** Null if the capture has only the hashes of arrays. */
    private final @Nullable ArrayStore arrays;

    private final ObjIntConsumer<Layout> copiedArrays;
    private final boolean views;

    /**
     * Creates the rebuilder of one snapshot.
     *
     * @param copiedArrays receives the place and slot of each array that a constructor copies
     */
    Rebuilder(Capture capture, ArrayStore arrays, ObjIntConsumer<Layout> copiedArrays) {
        this(capture, arrays, copiedArrays, true);
    }

    private Rebuilder(
            Capture capture,
            @Nullable ArrayStore arrays,
            ObjIntConsumer<Layout> copiedArrays,
            boolean views) {
        this.capture = capture;
        this.arrays = arrays;
        this.copiedArrays = copiedArrays;
        this.views = views;
    }

    /** Returns a rebuilder for the capture of a hash. Its arrays have only their lengths. */
    static Rebuilder withoutArrays(Capture capture) {
        return new Rebuilder(capture, null, (_, _) -> {}, true);
    }

    /** Passes the records that can hold arrays through their constructors. */
    void checkArrayHolders() {
        if (capture.root.holdsArrays) {
            Object unused = at(capture.root, 0);
        }
    }

    @Nullable Object at(Layout declared, int slot) {
        Object value = capture.value(slot);
        if (value == null || capture.isConstant(slot)) {
            return views || !declared.mutable ? value : declared.shape.copy(value, false);
        }
        Layout layout = declared.of(value);
        try {
            return switch (layout.kind) {
                case RECORD -> record(layout, value, slot);
                case OPTIONAL -> Optional.ofNullable(at(layout.parts[0], slot + 1));
                case SEQUENCE, SET, MAP -> collection(layout, capture.resolve(slot));
                case COPIED, SCALAR, SEALED -> {
                    if (arrays == null) {
                        yield new byte[((byte[]) value).length];
                    }
                    yield capture.value(slot + 1) instanceof byte[] copy ? copy.clone() : value;
                }
            };
        } catch (RuntimeException e) {
            throw StatePath.failure(capture, slot, e);
        }
    }

    private Object record(Layout layout, Object original, int slot) {
        @Nullable Object[] values = new Object[layout.parts.length];
        boolean constant = true;
        for (int i = 0, at = slot + 1; i < values.length; i++) {
            if (layout.parts[i].mutable) {
                values[i] = at(layout.parts[i], at);
                constant &= capture.isConstant(at);
                at = capture.next(at);
            } else {
                values[i] = layout.components[i].of(original);
            }
        }
        if (constant) {
            return original;
        }
        try {
            return layout.holdsArrays && arrays != null
                    ? arrayHolder(arrays, layout, original, slot, values)
                    : ((RecordShape) layout.shape).restore(values);
        } catch (IllegalArgumentException e) {
            if (!views) {
                throw e;
            }
            // The constructor may modify its arguments, which a restore allows.
            return new Rebuilder(capture, arrays, copiedArrays, false)
                    .record(layout, original, slot);
        }
    }

    /** Gives the constructor the captured contents, and returns a record without them if it can. */
    @SuppressWarnings("ReferenceEquality") // a copy is recognized by its identity
    private Object arrayHolder(
            ArrayStore arrays,
            Layout layout,
            Object original,
            int slot,
            @Nullable Object[] values) {
        @Nullable Object[] loaded = values.clone();
        int[] arraySlots = new int[values.length];
        boolean onlyArrays = true;
        for (int i = 0, at = slot + 1; i < values.length; i++) {
            if (layout.parts[i].mutable) {
                if (values[i] instanceof byte[] array) {
                    arraySlots[i] = at;
                    if (array == capture.value(at)) {
                        loaded[i] =
                                Objects.requireNonNullElse(
                                        arrays.load(capture.original(at + 1), array.length), array);
                    }
                } else {
                    onlyArrays &= capture.isConstant(at);
                }
                at = capture.next(at);
            }
        }
        RecordShape shape = (RecordShape) layout.shape;
        Object record = shape.restore(loaded);
        boolean copies = false;
        for (int i = 0; i < values.length; i++) {
            if (arraySlots[i] > 0 && layout.components[i].of(record) != loaded[i]) {
                copies = true;
                copiedArrays.accept(layout.parts[i], arraySlots[i]);
            }
        }
        if (onlyArrays) {
            return original;
        }
        // A constructor that copies an array might also erase it, so it never gets the state's own.
        return copies || Arrays.equals(loaded, values) ? record : shape.create(values);
    }

    private Object collection(Layout layout, int slot) {
        // Mutable keys can have become equal, which only a real set or map reveals.
        boolean suitsView =
                layout.shape instanceof KeyedShape keyed
                        ? keyed.declared() == Order.CANONICAL && !layout.parts[0].mutable
                        : !((SequenceShape) layout.shape).isQueue();
        if (!views || !suitsView || capture.next(slot) - slot < MIN_VIEW_SLOTS) {
            return copy(layout, slot);
        }
        if (layout.holdsArrays) { // no writer will read this view
            int last = layout.parts.length - 1;
            for (int at : capture.items(layout, slot)) {
                Object unused = at(layout.parts[last], at + last);
            }
        }
        return CapturedViews.of(capture, layout, slot, this::at);
    }

    private Object copy(Layout layout, int slot) {
        Layout first = layout.parts[0];
        int[] items = capture.items(layout, slot);
        if (layout.kind == Layout.Kind.SEQUENCE) {
            Collection<@Nullable Object> sequence = ((SequenceShape) layout.shape).empty();
            for (int at : items) {
                sequence.add(at(first, at));
            }
            return sequence;
        }
        if (layout.kind == Layout.Kind.SET) {
            Set<@Nullable Object> set = capture.order(slot).newSet(first.shape);
            for (int at : items) {
                KeyedShape.load(set, at(first, at));
            }
            KeyedShape.checkDistinct(items.length, set.size());
            return set;
        }
        Map<@Nullable Object, @Nullable Object> map = capture.order(slot).newMap(first.shape);
        for (int at : items) {
            KeyedShape.load(map, at(first, at), at(layout.parts[1], capture.next(at)));
        }
        KeyedShape.checkDistinct(items.length, map.size());
        return map;
    }
}
