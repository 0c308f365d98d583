package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * A key of a map. Revisions and lease IDs are decimal strings, because they can exceed 2^53.
 *
 * @param key the key
 * @param value the value, unless only keys were requested
 * @param encoding with a value: {@code text} for printable UTF-8, or else {@code base64}
 * @param bytes the size of the value
 * @param createRevision the revision that created the key
 * @param modRevision the revision of the latest put
 * @param lease the lease whose end deletes the key, if any
 */
public record MapEntry(
        String key,
        @Nullable String value,
        @Nullable String encoding,
        int bytes,
        String createRevision,
        String modRevision,
        @Nullable String lease) {}
