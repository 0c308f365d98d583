package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * The body of a failed request.
 *
 * @param code a stable identifier
 * @param message what happened and what to do
 * @param outcome {@code NOT_DONE} (no effect, safe to retry) or {@code UNKNOWN} (may have taken
 *     effect)
 * @param endpoint the base URL of the node to ask instead, if there is one
 */
public record ApiError(String code, String message, String outcome, @Nullable String endpoint) {}
