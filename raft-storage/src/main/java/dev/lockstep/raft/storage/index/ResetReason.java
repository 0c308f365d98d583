package dev.lockstep.raft.storage.index;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.storage.format.CorruptDataException;
import dev.lockstep.raft.storage.segment.DataLoss;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a replica was reset with a new incarnation, as stored in its REPLICA record:
 *
 * <pre>
 *   u8   0 not reset, and nothing follows; 1 LOG_CORRUPT; 2 LOG_GAP;
 *        3 SNAPSHOT_CORRUPT (no longer written); 4 AMNESIA (the previous replica was removed)
 *   u64  the last segment that may hold data of the previous replica
 *   u16  length of the text
 *   n    description of the loss, in UTF-8
 * </pre>
 *
 * @param loss the data that was lost
 * @param keptUpTo segments up to this one are quarantined instead of deleted
 */
public record ResetReason(DataLoss loss, long keptUpTo) {
    /** An upper bound on the encoded size. */
    static final int MAX_BYTES = 1 + Long.BYTES + Short.BYTES + 3 * DataLoss.MAX_CHARS;

    private static final List<Fault.Code> CODES =
            List.of(
                    Fault.Code.LOG_CORRUPT,
                    Fault.Code.LOG_GAP,
                    Fault.Code.SNAPSHOT_CORRUPT,
                    Fault.Code.AMNESIA);

    static void put(ByteBuffer to, @Nullable ResetReason why) {
        if (why == null) {
            to.put((byte) 0);
            return;
        }
        byte[] text = why.loss.what().getBytes(StandardCharsets.UTF_8);
        to.put((byte) (1 + CODES.indexOf(why.loss.code()))).putLong(why.keptUpTo);
        to.putShort((short) text.length).put(text);
    }

    static @Nullable ResetReason read(ByteBuffer from) throws CorruptDataException {
        byte code = from.get();
        if (code == 0) {
            return null;
        }
        if (code < 1 || code > CODES.size()) {
            throw new CorruptDataException("unknown replica reset reason " + code);
        }
        long keptUpTo = from.getLong();
        byte[] text = new byte[from.getShort() & 0xffff];
        from.get(text);
        return new ResetReason(
                new DataLoss(CODES.get(code - 1), new String(text, StandardCharsets.UTF_8), false),
                keptUpTo);
    }
}
