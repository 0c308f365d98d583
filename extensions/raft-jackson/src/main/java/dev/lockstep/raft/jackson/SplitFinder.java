package dev.lockstep.raft.jackson;

import dev.lockstep.raft.jackson.Column.Step;
import dev.lockstep.raft.runtime.hash.Splits;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the components of one {@link Capture} that were empty in the restored snapshot, and that
 * commands have filled. A value that a restore would fill in again, such as a default, does not
 * depend on the snapshot.
 */
final class SplitFinder implements ColumnDigest.Visitor {
    private final List<Column> columns;
    private final Capture capture;
    private final UnusedComponents candidates;
    private final Rebuilder rebuilder;
    private final boolean[] isSplit;

    private SplitFinder(List<Column> columns, Capture capture, UnusedComponents candidates) {
        this.columns = columns;
        this.capture = capture;
        this.candidates = candidates;
        this.rebuilder = Rebuilder.withoutArrays(capture);
        this.isSplit = new boolean[columns.size()];
    }

    /** Returns the splits, given the keys that the host's previous release is known to have had. */
    static Splits find(
            List<Layout> layouts,
            List<Column> columns,
            Capture capture,
            UnusedComponents candidates,
            LongPredicate earlier) {
        SplitFinder finder = new SplitFinder(columns, capture, candidates);
        ColumnDigest unused = ColumnDigest.of(layouts, columns, capture, finder);
        return finder.splits(earlier);
    }

    @Override
    public void filled(Column parent, Step step, Object record, int slot) {
        int index = step.target().index;
        if (!isSplit[index]
                && step.recursion() == 0
                && candidates.contains((RecordShape) parent.layout.shape, step.part())) {
            isSplit[index] = !isDerived(parent.layout, step.part(), record, slot);
        }
    }

    /** Returns whether the constructor gives a component the same value if it is not stored. */
    private boolean isDerived(Layout layout, int part, Object record, int slot) {
        RecordShape.Component component = layout.components[part];
        try {
            @Nullable Object[] values = new Object[layout.parts.length];
            for (int i = 0, at = slot + 1; i < values.length; i++) {
                if (layout.parts[i].mutable) { // the apply thread owns the record's own value
                    values[i] = rebuilder.at(layout.parts[i], at);
                    at = capture.next(at);
                } else {
                    values[i] = layout.components[i].of(record);
                }
            }
            Object actual = values[part];
            values[part] = component.whenAbsent(null);
            Object restored = ((RecordShape) layout.shape).create(values);
            return component.shape().compare(component.of(restored), actual) == 0;
        } catch (RuntimeException | AssertionError refused) {
            return false;
        }
    }

    private Splits splits(LongPredicate earlier) {
        Map<Long, Long> parents = new HashMap<>();
        Set<String> changes = new LinkedHashSet<>();
        Map<Column, String> names = new HashMap<>(Map.of(columns.getFirst(), "the state"));
        for (Column parent : columns) {
            for (Step step : parent.steps == null ? new Step[0] : parent.steps) {
                Column column = step.target();
                if (step.recursion() != 0) {
                    continue;
                }
                String name = nameOf(parent, step, names.getOrDefault(parent, "the state"));
                names.put(column, name);
                Order before = earlierOrder(column, earlier);
                boolean isReordered =
                        before != null
                                && StateDigest.isUnordered(column.layout)
                                        == (before == Order.INSERTION);
                if (isReordered) {
                    changes.add("changed the order of " + name);
                }
                if (isSplit[column.index] && (before == null || isReordered)) {
                    parents.put(column.key, parent.key);
                    if (parent.plainKey != parent.key) {
                        parents.put(column.plainKey, parent.plainKey);
                    }
                    if (before == null && isIn(parent, earlier) && !isIn(column, earlier)) {
                        changes.add("added " + name);
                    }
                }
            }
        }
        if (!parents.isEmpty() && !earlier.test(columns.getFirst().key)) {
            changes.add("added a component to the state, or changed the order of one");
        }
        return new Splits(parents, List.copyOf(changes));
    }

    private static boolean isIn(Column column, LongPredicate keys) {
        return keys.test(column.key) || keys.test(column.plainKey);
    }

    private static String nameOf(Column parent, Step step, String enclosing) {
        return parent.layout.shape instanceof RecordShape shape
                ? shape.type().getSimpleName()
                        + "."
                        + parent.layout.components[step.part()].field().getName()
                : enclosing;
    }

    /**
     * Returns the order of a set or map that the previous release had under another key. A hash of
     * 0.11 has the key of only one sorting.
     */
    private static @Nullable Order earlierOrder(Column column, LongPredicate earlier) {
        ToLongFunction<Order> keyWith = column.keyWith;
        return keyWith == null || earlier.test(column.key)
                ? null
                : Stream.of(Order.values())
                        .filter(order -> earlier.test(keyWith.applyAsLong(order)))
                        .findAny()
                        .orElse(null);
    }
}
