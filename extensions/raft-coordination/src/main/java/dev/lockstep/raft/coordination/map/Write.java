package dev.lockstep.raft.coordination.map;

import dev.lockstep.raft.model.Payload;
import java.time.Duration;
import java.util.Objects;

/** A change in a {@link Transaction}. */
public sealed interface Write {
    /** Returns the key that is changed, or the prefix of the keys that are deleted. */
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
     *
     * @throws IllegalArgumentException if the prefix is empty; use {@link #deleteAll}
     */
    static Write deletePrefix(String prefix) {
        return new DeletePrefix(prefix, 0);
    }

    /**
     * Deletes all keys of the map, like {@link #deletePrefix}.
     *
     * @since 0.11
     */
    static Write deleteAll() {
        return new DeletePrefix("", 0, true);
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
        public Write withTtl(Duration ttl) {
            return new ExpiringPut(this, ttl);
        }
    }

    /** Deletes a key. */
    record Delete(String key) implements Write {}

    /**
     * The change made by {@link Put#withTtl}.
     *
     * @param put the key, its value and its lease, if any
     * @param ttl from 1 ms to 3,650 days; a fraction of a millisecond is rounded up
     */
    record ExpiringPut(Put put, Duration ttl) implements Write {
        /** Checks and rounds the TTL. */
        public ExpiringPut {
            Objects.requireNonNull(put, "put");
            if (ttl.compareTo(Duration.ofMillis(1)) < 0
                    || ttl.compareTo(Duration.ofDays(3650)) > 0) {
                throw new IllegalArgumentException(
                        "a key's TTL must be between 1 ms and 3650 days, but is " + ttl);
            }
            ttl = Duration.ofMillis(ttl.plusNanos(999_999).toMillis());
        }

        @Override
        public String key() {
            return put.key();
        }
    }

    /**
     * The change made by {@link Write#deletePrefix} and {@link Write#deleteAll}.
     *
     * @param prefix the start of the keys to delete
     * @param limit 0 to delete all of them or be refused; otherwise the most keys to delete, from
     *     the first in order
     * @param all true exactly if the prefix is empty, to confirm that every key is meant
     */
    record DeletePrefix(String prefix, int limit, boolean all) implements Write {
        /** Refuses an empty prefix. */
        public DeletePrefix(String prefix, int limit) {
            this(prefix, limit, false);
        }

        /** Refuses a negative limit, and an empty prefix without {@code all}. */
        public DeletePrefix {
            if (prefix.isEmpty() != all) {
                throw new IllegalArgumentException(
                        all
                                ? "give either a prefix or all"
                                : "the prefix is empty, so nothing was deleted; to delete every key, use deleteAll");
            }
            if (limit < 0) {
                throw new IllegalArgumentException("limit must not be negative, but is " + limit);
            }
        }

        @Override
        public String key() {
            return prefix;
        }
    }
}
