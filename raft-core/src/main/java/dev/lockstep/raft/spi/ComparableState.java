package dev.lockstep.raft.spi;

import org.jspecify.annotations.Nullable;

/**
 * A state machine that can tell where its state differs from another's. {@code Replay} uses it to
 * name the part that differs, instead of showing the bytes of two snapshots. A host never calls it.
 */
public interface ComparableState {
    /**
     * The first part in which two states differ.
     *
     * @param path names the part, such as {@code State.bookings["b7"].day}
     * @param value describes the part in this state
     * @param otherValue describes the part in the other state
     */
    record Difference(String path, String value, String otherValue) {}

    /**
     * Compares the states without changing them.
     *
     * @param other an instance of the same class
     * @return the first difference, or {@code null} if there is none
     */
    @Nullable Difference firstStateDifference(StateMachine other);
}
