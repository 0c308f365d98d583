package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/**
 * A value and its expiry.
 *
 * @param deadlineMillis the log time at which the key expires, or {@link #NEVER}
 * @param revision the revision of the key's last change, which {@link Keyspace#put} assigns
 * @param buffer the buffer that holds the value, if APPEND built it. No result depends on it
 */
record StoredValue(
        Payload value, long deadlineMillis, long revision, @Nullable AppendBuffer buffer) {
    static final long NEVER = Long.MAX_VALUE;
    static final StoredValue EMPTY = new StoredValue(Payload.EMPTY, NEVER);

    StoredValue(Payload value, long deadlineMillis) {
        this(value, deadlineMillis, 0, null);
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
        return new StoredValue(value, millis, 0, buffer);
    }

    StoredValue withRevision(long next) {
        return new StoredValue(value, deadlineMillis, next, buffer);
    }

    /** Appends to the value. The result must fit {@link KvStore#MAX_VALUE_BYTES}. */
    StoredValue withTail(Payload tail) {
        AppendBuffer target =
                buffer != null && buffer.canExtend(value, tail.size())
                        ? buffer
                        : new AppendBuffer(value, tail.size());
        return new StoredValue(target.append(tail), deadlineMillis, 0, target);
    }
}
