package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;

/**
 * A value and its expiry.
 *
 * @param deadlineMillis the log time at which the key expires, or {@link #NEVER}
 * @param revision the revision of the key's last change, which {@link Keyspace#put} assigns
 */
record StoredValue(Payload value, long deadlineMillis, long revision) {
    static final long NEVER = Long.MAX_VALUE;

    StoredValue(Payload value, long deadlineMillis) {
        this(value, deadlineMillis, 0);
    }

    /**
     * Computes a deadline. The sum saturates just below {@link #NEVER}, so that the key still
     * counts as expiring.
     */
    static long deadlineAfter(long nowMillis, long lifetimeMillis) {
        return lifetimeMillis >= NEVER - 1 - nowMillis ? NEVER - 1 : nowMillis + lifetimeMillis;
    }

    boolean isVolatile() {
        return deadlineMillis != NEVER;
    }

    StoredValue withValue(Payload other) {
        return new StoredValue(other, deadlineMillis);
    }

    StoredValue withDeadline(long millis) {
        return new StoredValue(value, millis);
    }
}
