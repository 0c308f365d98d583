package dev.lockstep.raft.coordination.map;

import java.util.Objects;

/** Any condition of a {@link Transaction}. {@link Compare} has the factory methods. */
public sealed interface Condition permits Compare, Condition.Held {
    /**
     * The condition made by {@link Compare#lockHeld} or {@link Compare#readLockHeld}.
     *
     * @param name the name of a lock, election or semaphore in the map's group
     * @param token the acquisition's fencing token
     * @param orReadLock whether a read lock satisfies the condition
     */
    record Held(String name, long token, boolean orReadLock) implements Condition {
        /** Refuses a null name. */
        public Held {
            Objects.requireNonNull(name, "name");
        }
    }
}
