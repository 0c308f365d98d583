package dev.lockstep.raft.coordination.map;

import dev.lockstep.raft.model.Payload;
import java.time.Duration;

/** A change to one key in a {@link Transaction}, and the factory of all changes. */
public sealed interface Write extends Mutation {
    /** Returns the key that is changed. */
    String key();

    /** Sets a value, and detaches the key from any lease or TTL. */
    static Put put(String key, Payload value) {
        return new Put(key, value, 0);
    }

    /** Sets a value in UTF-8, and detaches the key from any lease or TTL. */
    static Put put(String key, String value) {
        return put(key, Payload.of(value));
    }

    /** Deletes the key if it exists. */
    static Write delete(String key) {
        return new Delete(key);
    }

    /**
     * Deletes all keys with a prefix, except those that the same branch writes. The transaction is
     * refused if that is more than one revision can delete: 10,000 keys, or 1,000,000 characters of
     * keys, each counted with the map's name.
     */
    static Mutation deletePrefix(String prefix) {
        return new DeletePrefix(prefix, 0);
    }

    /** Sets a key's value and its lease ID, which is 0 for none. */
    record Put(String key, Payload value, long lease) implements Write {
        /** Returns a put whose key is deleted when the lease with this ID ends. */
        public Put withLease(long id) {
            return new Put(key, value, id);
        }

        /**
         * Returns a put whose key is deleted after a time, unless it is written again before then.
         *
         * @param ttl from 1 ms to 3,650 days
         */
        public Mutation withTtl(Duration ttl) {
            return new ExpiringPut(this, ttl);
        }
    }

    /** Deletes a key. */
    record Delete(String key) implements Write {}
}
