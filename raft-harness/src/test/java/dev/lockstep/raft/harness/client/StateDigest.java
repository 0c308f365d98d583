package dev.lockstep.raft.harness.client;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The reply to RAFT.DIGEST.
 *
 * @param index the index of the last applied command
 * @param keys the number of keys
 * @param sha256 the hash of the whole state, which must be equal on replicas with the same index
 */
public record StateDigest(long index, long keys, String sha256) {
    /** Parses a list of alternating names and values. */
    static StateDigest parse(Object reply) {
        List<?> fields = (List<?>) reply;
        return new StateDigest(
                (Long) fields.get(1),
                (Long) fields.get(3),
                new String((byte[]) fields.get(5), StandardCharsets.US_ASCII));
    }
}
