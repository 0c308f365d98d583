package dev.lockstep.raft.spi;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * The current figures of a {@link MeasuredStore}. Any thread may call these methods at any time, so
 * they must be fast and never wait for the store. A value is empty, which is the default, if the
 * store has no such figure, is not open or is closing.
 */
public interface StoreMetrics {
    /** Returns the size of the state, including writes that are still in memory. */
    default OptionalLong sizeBytes() {
        return OptionalLong.empty();
    }

    /** Returns an estimate of the bytes that compaction still has to rewrite. */
    default OptionalLong pendingCompactionBytes() {
        return OptionalLong.empty();
    }

    /** Returns whether the store now slows or stops writes so that it can catch up. */
    default Optional<Boolean> isStalled() {
        return Optional.empty();
    }

    /** Returns the total time of such delays. It may start again at 0 when the store reopens. */
    default OptionalLong stalledNanos() {
        return OptionalLong.empty();
    }

    /** Returns the store's cache. Stores that share one return equal objects. */
    default Optional<Cache> cache() {
        return Optional.empty();
    }

    /** The memory of one or more stores. */
    interface Cache {
        /** Returns the memory in use. */
        long usedBytes();

        /** Returns the memory that the cache may use. */
        long limitBytes();
    }
}
