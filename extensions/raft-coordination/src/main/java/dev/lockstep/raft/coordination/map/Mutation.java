package dev.lockstep.raft.coordination.map;

import java.time.Duration;
import java.util.Objects;

/** Any change in a {@link Transaction}. {@link Write} has the factory methods. */
public sealed interface Mutation permits Write, Mutation.ExpiringPut, Mutation.DeletePrefix {
    /**
     * The change made by {@link Write.Put#withTtl}.
     *
     * @param put the key, its value and its lease, if any
     * @param ttl from 1 ms to 3,650 days; a fraction of a millisecond is rounded up
     */
    record ExpiringPut(Write.Put put, Duration ttl) implements Mutation {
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
    }

    /**
     * The change made by {@link Write#deletePrefix}.
     *
     * @param prefix the start of the keys to delete
     * @param limit 0 to delete all of them or be refused; otherwise the most keys to delete, from
     *     the first in order
     */
    record DeletePrefix(String prefix, int limit) implements Mutation {
        /** Refuses a negative limit. */
        public DeletePrefix {
            Objects.requireNonNull(prefix, "prefix");
            if (limit < 0) {
                throw new IllegalArgumentException("limit must not be negative, but is " + limit);
            }
        }
    }
}
