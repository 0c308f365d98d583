package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request for a page of a map's keys.
 *
 * @param group the group's name; by default, the node's coordination group
 * @param map the map's name
 * @param prefix the start of the keys; by default, all keys
 * @param after the previous page's {@code next}
 * @param limit the most keys to return, from 1 to 1,000; by default 100
 * @param keysOnly whether to leave out the values
 */
public record KeyPageRequest(
        @Nullable String group,
        String map,
        @Nullable String prefix,
        @Nullable String after,
        @Nullable Integer limit,
        boolean keysOnly) {}
