package dev.lockstep.raft.jackson;

import dev.lockstep.raft.spi.RejectedValueException;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The components that were empty in every record that one restore has constructed. A snapshot omits
 * empty values, so these include the components that its release did not have. It does not change
 * after the restore.
 */
final class UnusedComponents {
    private final IdentityHashMap<RecordShape, Restored> byShape = new IdentityHashMap<>();

    private static final class Restored {
        final boolean[] used;
        long records;

        Restored(RecordShape shape) {
            used = new boolean[shape.components().size()];
        }
    }

    void restored(RecordShape shape, Object record) {
        Restored restored = byShape.computeIfAbsent(shape, Restored::new);
        restored.records++;
        for (int i = 0; i < restored.used.length; i++) {
            if (!restored.used[i]) {
                RecordShape.Component component = shape.components().get(i);
                restored.used[i] = !isEmpty(component, component.of(record));
            }
        }
    }

    /** Returns the number of restored records if none of them used the component, or else 0. */
    long recordsWithout(RecordShape shape, int position) {
        Restored restored = byShape.get(shape);
        return restored == null || restored.used[position] ? 0 : restored.records;
    }

    /** Returns whether a restore would fill a component of this immutable record again. */
    static boolean isDerived(RecordShape shape, RecordShape.Component component, Object record) {
        @Nullable Object[] values =
                shape.components().stream().map(each -> each.of(record)).toArray();
        values[component.position()] =
                component.nullable() ? null : component.shape().emptyLike(null);
        try {
            return !isEmpty(component, component.of(shape.create(values)));
        } catch (RejectedValueException | AssertionError e) {
            return false;
        }
    }

    /** Returns whether a value is what a record gets if its component is not stored. */
    static boolean isEmpty(RecordShape.Component component, @Nullable Object value) {
        if (value == null || component.nullable()) {
            return value == null;
        } else if (value instanceof Optional<?> optional) {
            return optional.isEmpty();
        } else if (component.shape() instanceof ScalarShape<?>) {
            return component.omits(value, Purpose.STATE);
        }
        return (value instanceof Collection<?> items && items.isEmpty())
                || (value instanceof Map<?, ?> entries && entries.isEmpty());
    }
}
