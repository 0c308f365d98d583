package dev.lockstep.raft.jackson;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Turns a {@link Capture} back into values that shapes can write.
 *
 * <p>Records with mutable contents pass through their constructors, as they will in a restore. A
 * state that a constructor refuses thus fails the snapshot, instead of replacing the log with a
 * snapshot that cannot be loaded. Large collections become {@link CapturedViews}, which rebuild one
 * element at a time, so the heap does not hold the state twice.
 */
final class Rebuilder {
    /** A collection with fewer slots is copied, so that a constructor gets the usual classes. */
    private static final int MIN_VIEW_SLOTS = 1024;

    private final Capture capture;
    private final boolean views;

    private Rebuilder(Capture capture, boolean views) {
        this.capture = capture;
        this.views = views;
    }

    static Object state(Capture capture) {
        return Objects.requireNonNull(new Rebuilder(capture, true).at(capture.root, 0));
    }

    @Nullable Object at(Layout declared, int slot) {
        Object value = capture.value(slot);
        if (value == null || capture.isConstant(slot)) {
            return views || !declared.mutable ? value : declared.shape.copy(value);
        }
        Layout layout = declared.of(value);
        try {
            return switch (layout.kind) {
                case RECORD -> record(layout, value, slot);
                case OPTIONAL -> Optional.ofNullable(at(layout.parts[0], slot + 1));
                case SEQUENCE, SET, MAP -> collection(layout, capture.resolve(slot));
                case COPIED, SCALAR, SEALED -> layout.shape.copy(capture.value(slot + 1));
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
            return ((RecordShape) layout.shape).create(values);
        } catch (IllegalArgumentException e) {
            if (!views) {
                throw e;
            }
            // The constructor may modify its arguments, which a restore allows.
            return new Rebuilder(capture, false).record(layout, original, slot);
        }
    }

    private Object collection(Layout layout, int slot) {
        boolean large = views && capture.next(slot) - slot >= MIN_VIEW_SLOTS;
        if (layout.shape instanceof KeyedShape keyed) {
            // Mutable keys can have become equal, which only a real set or map reveals.
            if (large && keyed.declared() == Order.CANONICAL && !layout.parts[0].mutable) {
                return keyedView(layout, slot);
            }
        } else if (large && !((SequenceShape) layout.shape).isQueue()) {
            int[] items = items(layout, slot);
            return CapturedViews.list(items.length, i -> at(layout.parts[0], items[i]));
        }
        return copy(layout, slot);
    }

    private int[] items(Layout layout, int slot) {
        int[] items = new int[capture.count(layout, slot)];
        for (int i = 0, at = Capture.firstItem(layout, slot); i < items.length; i++) {
            items[i] = at;
            at = capture.next(layout.kind == Layout.Kind.MAP ? capture.next(at) : at);
        }
        return items;
    }

    private Object keyedView(Layout layout, int slot) {
        Shape keys = layout.parts[0].shape;
        Order order = capture.order(slot);
        List<CapturedViews.Item> items = new ArrayList<>();
        for (int at : items(layout, slot)) {
            items.add(new CapturedViews.Item(capture.value(at), at + 1));
        }
        if (order == Order.CANONICAL) {
            items.sort((a, b) -> keys.compare(a.key(), b.key()));
            for (int i = 1; i < items.size(); i++) {
                if (keys.compare(items.get(i - 1).key(), items.get(i).key()) == 0) {
                    throw new IllegalArgumentException("a set or map has the same key twice");
                }
            }
        }
        return layout.kind == Layout.Kind.SET
                ? CapturedViews.set(items, order, keys)
                : CapturedViews.map(items, order, keys, at -> at(layout.parts[1], at));
    }

    private Object copy(Layout layout, int slot) {
        Layout first = layout.parts[0];
        int[] items = items(layout, slot);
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
