package dev.lockstep.raft.model;

import org.jspecify.annotations.Nullable;

/**
 * An error that a host retains for diagnostics.
 *
 * @param atMillis when it last occurred, in milliseconds since the Unix epoch
 * @param times how often it has occurred
 * @param group the first group affected, or {@code null} for a host-wide error
 * @param code a stable identifier: the name of a {@link Fault.Code}, {@code SNAPSHOT_FAILED},
 *     {@code STATES_DIFFER}, {@code STORE_CORRUPT} or {@code LOOP_STALLED}
 * @param message what happened and what to do
 */
public record RecentError(
        long atMillis, int times, @Nullable GroupId group, String code, String message) {
    /** Returns the short remedy for a code. */
    public static String remedyFor(String code) {
        return Remedies.of(code);
    }
}
