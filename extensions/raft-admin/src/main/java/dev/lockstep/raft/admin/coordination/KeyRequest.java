package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request for one key of a map.
 *
 * @param group the group's name; by default, the node's coordination group
 * @param map the map's name
 * @param key the key
 */
public record KeyRequest(@Nullable String group, String map, String key) {}
