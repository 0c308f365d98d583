package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A read-only view of the keyspace. */
interface ReadView {
    /** Returns the key's value, or null if the key does not exist. */
    @Nullable StoredValue find(Key key);

    /** Returns the number of keys. */
    int size();

    /** Returns the entries from the given key onward, in key order. */
    Iterable<Map.Entry<Key, StoredValue>> from(Key first);

    /** Returns a number that increases with every change to a key. */
    long revision();

    /** Returns the log time. */
    long nowMillis();

    /** Returns the key's bytes, which are empty if the key does not exist. */
    default Payload valueOrEmpty(Key key) {
        StoredValue found = find(key);
        return found == null ? Payload.EMPTY : found.value();
    }
}
