package dev.lockstep.raft.coordination.map;

import dev.lockstep.raft.model.Payload;

/**
 * A key with its value and metadata.
 *
 * @param key the key
 * @param value the value
 * @param createRevision the revision that created the key
 * @param modRevision the revision of the latest put
 * @param lease the ID of the lease whose end deletes the key, or 0 for none
 */
public record KeyValue(
        String key, Payload value, long createRevision, long modRevision, long lease) {
    /** Decodes the value as UTF-8. */
    public String text() {
        return value.asString();
    }
}
