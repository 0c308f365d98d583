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
        return switch (shape) {
            case RecordShape record ->
                    !(record.overrides("equals") && record.overrides("hashCode"))
                            && record.components().stream()
                                    .anyMatch(
                                            component -> comparesIdentity(component.shape(), seen));
            case SealedShape sealed ->
                    sealed.subtypes().values().stream()
                            .anyMatch(subtype -> comparesIdentity(subtype.shape(), seen));
            case OptionalShape optional -> comparesIdentity(optional.content(), seen);
            case SequenceShape sequence ->
                    sequence.isQueue() || comparesIdentity(sequence.elements(), seen);
            case KeyedShape keyed -> {
                Shape values = keyed.values();
                yield comparesIdentity(keyed.keys(), seen)
                        || (values != null && comparesIdentity(values, seen));
            }
            case ScalarShape<?> _ -> shape.equals(ScalarShape.builtIn(byte[].class));
        };
    }
}
