package dev.lockstep.raft.admin.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A request to delete latches or atomic longs. It has a name, a prefix or {@code all}.
 *
 * @param group the group's name; by default, the node's coordination group
 * @param name the name of the one to delete
 * @param prefix the start of the names to delete, of which one request deletes up to 500
 * @param all true to delete whatever the names, in place of a prefix, which must not be empty
 * @param after the {@code next} of the previous result for this prefix
 */
public record DeleteRequest(
        @Nullable String group,
        @Nullable String name,
        @Nullable String prefix,
        @Nullable Boolean all,
        @Nullable String after) {}
