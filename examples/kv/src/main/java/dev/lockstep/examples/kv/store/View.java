package dev.lockstep.examples.kv.store;

import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of the keyspace.
 */
interface View {
    /**
     * Returns the key's value, or null if the key does not exist.
     */
    @Nullable Stored find(Key key);

    /**
     * Returns the number of keys.
     */
    int size();

    /**
     * Returns an unmodifiable view of the entries from the given {@link Key#place} onward.
     */
    NavigableMap<Key, Stored> from(long place);

    /**
     * Returns the log time.
     */
    long nowMillis();
}
