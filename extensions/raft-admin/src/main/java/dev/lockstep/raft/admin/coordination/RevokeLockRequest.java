package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request to take a lock, a leadership or permits from one holder.
 *
 * @param group the group's name, or null for the default coordination group
 * @param name the name of the lock, semaphore or election
 * @param token the holder's fencing token, in decimal
 */
public record RevokeLockRequest(@Nullable String group, String name, String token) {}
