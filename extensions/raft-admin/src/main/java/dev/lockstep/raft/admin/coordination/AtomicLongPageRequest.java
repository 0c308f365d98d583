package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request for a page of atomic longs.
 *
 * @param group the group's name; by default, the node's coordination group
 * @param prefix the start of the names; by default, empty
 * @param after the {@code next} of the previous page
 * @param limit the most entries, from 1 to 1,000; by default, 100
 */
public record AtomicLongPageRequest(
        @Nullable String group,
        @Nullable String prefix,
        @Nullable String after,
        @Nullable Integer limit) {}
