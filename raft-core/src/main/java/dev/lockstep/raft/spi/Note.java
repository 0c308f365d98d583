package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/**
 * A key-value pair of Lockstep's metadata, which a {@link DurableStateMachine} stores with its own
 * state. The number of stored notes is bounded by the number of session commands in a few snapshot
 * intervals.
 *
 * @param key a non-negative key, which has at most one value
 * @param value opaque, non-empty bytes, from a few dozen to the responses of one batch; or {@code
 *     null} to remove the key
 */
public record Note(long key, @Nullable Payload value) {
    public Note {
        if (key < 0) {
            throw new IllegalArgumentException("note key must not be negative: " + key);
        }
    }
}
