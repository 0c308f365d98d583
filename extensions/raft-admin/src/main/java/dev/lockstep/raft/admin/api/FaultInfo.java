package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * A fault and its remedy.
 *
 * @param code the fault code
 * @param group the first group affected, unless the fault concerns the host
 * @param message what happened
 * @param remedy what to do
 * @param active whether the condition is known to persist; otherwise this is a past event
 * @param atMillis when it was last observed, in milliseconds since the Unix epoch
 * @param times the number of groups affected if active, or else the number of occurrences
 */
public record FaultInfo(
        String code,
        @Nullable String group,
        String message,
        String remedy,
        boolean active,
        long atMillis,
        int times) {}
