package dev.lockstep.raft.jackson;

import java.util.HashSet;
import java.util.Set;

/** Decides whether a canonical set or map finds its keys by {@code equals} or by their order. */
final class KeyEquality {
    private KeyEquality() {}

    /**
     * Returns whether keys belong in a {@link CanonicalMap}. Simple values compare quickly, and
     * stay in a tree. So do keys with an array or a queue, whose {@code equals} may compare
     * identity, which no restore preserves: the tree compares their content.
     */
    static boolean suitsHashIndex(Shape keys) {
        return !(keys instanceof ScalarShape<?>) && !comparesIdentity(keys, new HashSet<>());
    }

    private static boolean comparesIdentity(Shape shape, Set<Shape> seen) {
        if (!seen.add(shape)) {
            return false;
        }
        if (shape instanceof RecordShape record) {
            return !(record.overrides("equals") && record.overrides("hashCode"))
                    && record.components().stream()
                            .anyMatch(component -> comparesIdentity(component.shape(), seen));
        }
        if (shape instanceof SealedShape sealed) {
            return sealed.subtypes().values().stream()
                    .anyMatch(subtype -> comparesIdentity(subtype.shape(), seen));
        }
        if (shape instanceof OptionalShape optional) {
            return comparesIdentity(optional.content(), seen);
        }
        if (shape instanceof SequenceShape sequence) {
            return sequence.isQueue() || comparesIdentity(sequence.elements(), seen);
        }
        if (shape instanceof KeyedShape keyed) {
            Shape values = keyed.values();
            return comparesIdentity(keyed.keys(), seen)
                    || (values != null && comparesIdentity(values, seen));
        }
        return shape.equals(ScalarShape.builtIn(byte[].class));
    }
}
