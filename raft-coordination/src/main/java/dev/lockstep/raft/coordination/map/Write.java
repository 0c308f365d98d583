package dev.lockstep.raft.coordination.map;

import dev.lockstep.raft.model.Payload;

/** A change to one key in a {@link Transaction}. */
public sealed interface Write {
    /** Returns the key that is changed. */
    String key();

    /** Sets a value, and detaches the key from any lease. */
    static Put put(String key, Payload value) {
        return new Put(key, value, 0);
    }

    /** Sets a value in UTF-8, and detaches the key from any lease. */
    static Put put(String key, String value) {
        return put(key, Payload.of(value));
    }

    /** Deletes the key if it exists. */
    static Write delete(String key) {
        return new Delete(key);
    }

    /** Sets a key's value and its lease ID, which is 0 for none. */
    record Put(String key, Payload value, long lease) implements Write {
        /** Returns a put whose key is deleted when the lease with this ID ends. */
        public Put withLease(long id) {
            return new Put(key, value, id);
        }
    }

    /** Deletes a key. */
    record Delete(String key) implements Write {}
}
