package dev.lockstep.raft.jackson;

import java.util.Arrays;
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
    private final IdentityHashMap<RecordShape, boolean[]> unused = new IdentityHashMap<>();

    void restored(RecordShape shape, Object record) {
        boolean[] candidates = unused.get(shape);
        if (candidates == null) {
            candidates = new boolean[shape.components().size()];
            Arrays.fill(candidates, true);
            unused.put(shape, candidates);
        }
        for (int i = 0; i < candidates.length; i++) {
            if (candidates[i]) {
                RecordShape.Component component = shape.components().get(i);
                candidates[i] = isEmpty(component, component.of(record));
            }
        }
    }

    /** Returns false if the snapshot had no record of that shape. */
    boolean contains(RecordShape shape, int position) {
        boolean[] candidates = unused.get(shape);
        return candidates != null && candidates[position];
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
