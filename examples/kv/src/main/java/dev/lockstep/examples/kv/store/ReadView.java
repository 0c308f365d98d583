package dev.lockstep.examples.kv.store;

import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** A read-only view of the keyspace. */
interface ReadView {
    /** Returns the key's value, or null if the key does not exist. */
    @Nullable StoredValue find(Key key);

    /** Returns the number of keys. */
    int size();

    /** Returns an unmodifiable view of the entries from the given {@link Key#hash} onward. */
    NavigableMap<Key, StoredValue> from(long hash);

    /** Returns the log time. */
    long nowMillis();
}
