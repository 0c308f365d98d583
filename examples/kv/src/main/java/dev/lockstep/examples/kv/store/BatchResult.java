package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The encoded Redis replies to a batch, in operation order.
 *
 * <p>A result may be sent between nodes, so its size is limited. Execution stops early at that
 * limit, or at a read that must go through the log; a reply is never dropped after its operation
 * took effect. There can thus be fewer replies than operations, or none. The caller resubmits the
 * remaining operations, sending reads as a query, which has a higher limit.
 *
 * <p>Format: u8 flag (1 if the reads must go through the log, otherwise 0), u32 count, then each
 * reply as u32 length and bytes.
 */
public final class BatchResult {
    /** The maximum result size of a log entry. */
    public static final int LOG_BYTES = 2 * 1024 * 1024;

    /** The maximum result size of a query, which never leaves its node. */
    public static final int QUERY_BYTES = 64 * 1024 * 1024;

    private static final Payload RETRY_THROUGH_LOG =
            new WireWriter().putByte(1).putInt(0).toPayload();
    private static final int COUNT_AT = 1;
    private static final int MAX_WRITE_REPLY_BYTES = KvStore.MAX_VALUE_BYTES + 1024;

    private final WireWriter out = new WireWriter().putByte(0).putInt(0);
    private final int maxBytes;
    private int count;

    BatchResult(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    static Payload retryThroughLog() {
        return RETRY_THROUGH_LOG;
    }

    /**
     * Returns whether the reply to any write would still fit. Queries use the same threshold, so
     * that many reads are answered in parts at the client's pace; only a single large reply exceeds
     * it.
     */
    boolean hasCapacity() {
        return LOG_BYTES - out.size() >= MAX_WRITE_REPLY_BYTES;
    }

    boolean isEmpty() {
        return count == 0;
    }

    boolean hasCapacityFor(Reply reply) {
        return reply.maxBytes() <= maxBytes - out.size() - Integer.BYTES;
    }

    void add(Reply reply) {
        Reply fits = hasCapacityFor(reply) ? reply : tooLarge();
        int begin = out.putInt(0).size();
        fits.writeTo(out);
        out.setInt(begin - Integer.BYTES, out.size() - begin);
        count++;
    }

    private Reply tooLarge() {
        return Reply.failure(
                "ERR reply exceeds maximum allowed size ("
                        + maxBytes
                        + " bytes); read less in one command"
                        + (maxBytes < QUERY_BYTES ? ", or raise --memory-bytes" : ""));
    }

    Payload toPayload() {
        out.setInt(COUNT_AT, count);
        return out.toPayload();
    }

    public static boolean needsLog(Payload answer) {
        return answer.byteAt(0) != 0;
    }

    /** Returns the replies as slices of the result, without copying. */
    public static List<ByteBuffer> read(Payload answer) {
        WireReader in = new WireReader(answer);
        in.readByte();
        return in.readList(WireReader::readSlice);
    }
}
