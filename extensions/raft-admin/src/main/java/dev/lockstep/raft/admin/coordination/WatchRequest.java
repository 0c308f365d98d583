package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request for the next changes to a map's keys.
 *
 * @param group the group's name; by default, the node's coordination group
 * @param map the map's name
 * @param prefix the start of the keys; by default, all keys
 * @param afterRevision the revision of the previous response; without it, the response reports the
 *     current revision at once
 * @param history the history of the previous response; the request fails if the group has another
 * @param waitMillis how long to wait for a change, from 1 to 20,000, which is the default
 * @param keysOnly whether to leave out the values
 */
public record WatchRequest(
        @Nullable String group,
        String map,
        @Nullable String prefix,
        @Nullable String afterRevision,
        @Nullable String history,
        @Nullable Integer waitMillis,
        boolean keysOnly) {}
