package dev.lockstep.raft.applied;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One open session (§6.3). Sequence numbers below the watermark are settled: the client awaits no
 * response to them, and they never run again. Responses at or above the watermark are retained.
 */
final class Session {
    private static final int HEADER_BYTES = 8 + 8 + 4 + 8 + 8 + 4;

    final SessionId id;
    final int maxAnswers;

    /** The session time of the last use. */
    long usedMillis;

    long watermark;

    /** Encoded responses by sequence number, none below the watermark. */
    final TreeMap<Long, Payload> responses = new TreeMap<>();

    Session(SessionId id, int maxAnswers, long usedMillis, long watermark) {
        this.id = id;
        this.maxAnswers = maxAnswers;
        this.usedMillis = usedMillis;
        this.watermark = watermark;
    }

    boolean isUnused() {
        return watermark == 1 && responses.isEmpty();
    }

    /** Discards settled responses and returns the number of bytes freed. */
    long raiseWatermark(long lowestUnanswered) {
        if (lowestUnanswered <= watermark) {
            return 0;
        }
        watermark = lowestUnanswered;
        Map<Long, Payload> settled = responses.headMap(watermark);
        long freed = sizeBytes(settled);
        settled.clear();
        return freed;
    }

    /** Returns the serialized size. */
    long sizeBytes() {
        return HEADER_BYTES + sizeBytes(responses);
    }

    private static long sizeBytes(Map<Long, Payload> responses) {
        long bytes = 0;
        for (Payload response : responses.values()) {
            bytes += sizeBytes(response);
        }
        return bytes;
    }

    static long sizeBytes(Payload response) {
        return Long.BYTES + Integer.BYTES + (long) response.size();
    }

    @Nullable Payload responseTo(long sequence) {
        return responses.get(sequence);
    }

    boolean isFull() {
        return responses.size() >= maxAnswers;
    }

    long hash(long from, CRC32C checksum) {
        long hash = Mix.of(Mix.of(from, id.index()), id.nonce());
        hash = Mix.of(Mix.of(hash, maxAnswers), usedMillis);
        hash = Mix.of(Mix.of(hash, watermark), responses.size());
        for (Map.Entry<Long, Payload> response : responses.entrySet()) {
            checksum.reset();
            response.getValue().addTo(checksum);
            hash = Mix.of(Mix.of(hash, response.getKey()), checksum.getValue());
        }
        return hash;
    }
}
