package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request to set a key of a map. The key loses any lease or TTL that it had.
 *
 * @param group the group's name; by default, the node's coordination group
 * @param map the map's name
 * @param key the key
 * @param value the value
 * @param encoding {@code text}, which is the default, or {@code base64}
 * @param revision refuses the request if the key has another {@code modRevision}. A key that does
 *     not exist has 0
 */
public record PutKeyRequest(
        @Nullable String group,
        String map,
        String key,
        String value,
        @Nullable String encoding,
        @Nullable String revision) {
    /** The path that accepts this request. */
    public static final String PATH = "/v1/map/put";
}
