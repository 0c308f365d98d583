package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request to delete keys of a map. It has a key, a prefix or {@code all}.
 *
 * @param group the group's name; by default, the node's coordination group
 * @param map the map's name
 * @param key the one key to delete
 * @param revision with a key: refuses the request if the key has another {@code modRevision}
 * @param prefix the start of the keys to delete, of which one request examines up to 1,000
 * @param all true to delete whatever the keys, in place of a prefix, which may be empty only with
 *     {@code endedBefore}
 * @param after the {@code next} of the previous result for this prefix
 * @param endedBefore an ISO-8601 instant. Only keys whose value is an instant before both this and
 *     the node's clock are deleted, such as ShedLock's ended locks
 */
public record DeleteKeysRequest(
        @Nullable String group,
        String map,
        @Nullable String key,
        @Nullable String revision,
        @Nullable String prefix,
        @Nullable Boolean all,
        @Nullable String after,
        @Nullable String endedBefore) {}
