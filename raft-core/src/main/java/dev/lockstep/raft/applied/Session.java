package dev.lockstep.raft.applied;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One open session (§6.3). Sequence numbers below the watermark are settled: the client awaits no
 * response to them, and they never run again. Responses at or above the watermark are retained.
 */
final class Session {
    /** The serialized size without the responses. */
    static final int HEADER_BYTES = 8 + 8 + 4 + 8 + 8 + 4;

    /** The heap that a session without responses counts for. All versions must agree on it. */
    static final int HEAP_BYTES = 256;

    final SessionId id;
    final int maxAnswers;

    /** The session time of the last use. */
    long usedMillis;

    long watermark;

    /** Encoded responses by sequence number, none below the watermark. */
    final Responses responses = new Responses();

    // The links of OpenSessions.
    @Nullable Session older;
    @Nullable Session newer;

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
        int settled = 0;
        while (settled < responses.size() && responses.sequenceAt(settled) < watermark) {
            settled++;
        }
        responses.removeFirst(settled, results);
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
        for (int i = 0; i < responses.size(); i++) {
            checksum.reset();
            responses.responseAt(i).addTo(checksum);
            hash = Mix.of(Mix.of(hash, responses.sequenceAt(i)), checksum.getValue());
        }
        return hash;
    }
}
