package dev.lockstep.raft.jackson;

import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** A set or map in {@link Order#CANONICAL} order that sorts only when it is iterated. */
interface LazilyOrdered {
    /** Visits each key and its value in any order, without sorting. A set's values are ignored. */
    void forEachUnordered(BiConsumer<@Nullable Object, @Nullable Object> action);
}
