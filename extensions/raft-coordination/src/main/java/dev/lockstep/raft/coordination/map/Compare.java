package dev.lockstep.raft.coordination.map;

import dev.lockstep.raft.model.Payload;
import java.util.Objects;

/** A condition of a {@link Transaction}. */
public sealed interface Compare {
    /** Returns the key that is tested, or the name of the lock. */
    String key();

    /** Requires that the key exists. */
    static Compare exists(String key) {
        return new Exists(key);
    }

    /** Requires that the key does not exist. */
    static Compare absent(String key) {
        return new Revision(key, 0);
    }

    /** Requires that the key's latest put has this revision. An absent key has revision 0. */
    static Compare revision(String key, long modRevision) {
        return new Revision(key, modRevision);
    }

    /** Requires that the key exists and has this value. */
    static Compare value(String key, Payload value) {
        return new Value(key, value);
    }

    /** Requires that the key exists and has this text as its value. */
    static Compare value(String key, String value) {
        return value(key, Payload.of(value));
    }

    /**
     * Requires that the lock, write lock, leadership or semaphore permit with this name is still
     * held with this fencing token. A write lock that was downgraded no longer is.
     */
    static Compare lockHeld(String name, long token) {
        return new Held(name, token, false);
    }

    /** Requires the same as {@link #lockHeld}, but also accepts a read lock. */
    static Compare readLockHeld(String name, long token) {
        return new Held(name, token, true);
    }

    /** The condition made by {@link Compare#exists}. */
    record Exists(String key) implements Compare {}

    /** The condition made by {@link Compare#revision} or {@link Compare#absent}. */
    record Revision(String key, long modRevision) implements Compare {}

    /** The condition made by {@link Compare#value(String, Payload)}. */
    record Value(String key, Payload value) implements Compare {}

    /**
     * The condition made by {@link Compare#lockHeld} or {@link Compare#readLockHeld}.
     *
     * @param name the name of a lock, election or semaphore in the map's group
     * @param token the acquisition's fencing token
     * @param orReadLock whether a read lock satisfies the condition
     */
    record Held(String name, long token, boolean orReadLock) implements Compare {
        /** Refuses a null name. */
        public Held {
            Objects.requireNonNull(name, "name");
        }

        @Override
        public String key() {
            return name;
        }
    }
}
