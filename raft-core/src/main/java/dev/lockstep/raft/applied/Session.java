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
    /** The serialized size without the responses. */
    static final int HEADER_BYTES = 8 + 8 + 4 + 8 + 8 + 4;

    /** This object, its ID, its empty map and its entries in the table's two maps. */
    static final int HEAP_BYTES = 256;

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

    /** Discards settled responses. */
    void raiseWatermark(long lowestUnanswered, RetainedResults results) {
        if (lowestUnanswered <= watermark) {
            return;
        }
        watermark = lowestUnanswered;
        Map<Long, Payload> settled = responses.headMap(watermark);
        for (Payload response : settled.values()) {
            results.remove(response);
        }
        settled.clear();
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
