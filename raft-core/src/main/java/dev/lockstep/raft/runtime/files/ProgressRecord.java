package dev.lockstep.raft.runtime.files;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.SnapshotId;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The record from which a download resumes: term, index and size (u64 each), the snapshot's
 * checksum (u32), the durable bytes (u64), and a CRC-32C of these fields. A torn record only
 * restarts the download.
 *
 * <p>The interval between records bounds the part of a download that a restart repeats. {@code
 * FileTransferTest} asserts the effect.
 */
public final class ProgressRecord {
    public static final int BYTES = 40;

    /** A crash loses one part in this many of a download, and each part costs a sync. */
    private static final int PARTS = 32;

    /** The interval at which a download is synced anyway. */
    private static final int MIN_PART_BYTES = 4 << 20;

    private ProgressRecord() {}

    /** Returns whether a download that has advanced between two offsets should be recorded. */
    public static boolean isDue(SnapshotId id, long from, long to) {
        long part = Math.max(MIN_PART_BYTES, id.bytes() / PARTS);
        return to < id.bytes() && from / part < to / part;
    }

    public static ByteBuffer encode(PartialSnapshot partial) {
        SnapshotId id = partial.id();
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        bytes.putLong(id.position().term()).putLong(id.position().index());
        bytes.putLong(id.bytes()).putInt(id.checksum()).putLong(partial.storedBytes());
        return bytes.putInt(checksum(bytes.array())).flip();
    }

    /** Returns null if the record is corrupt. */
    public static @Nullable PartialSnapshot decode(byte[] record) {
        ByteBuffer bytes = ByteBuffer.wrap(record);
        if (record.length != BYTES || bytes.getInt(BYTES - Integer.BYTES) != checksum(record)) {
            return null;
        }
        LogPosition position = new LogPosition(bytes.getLong(), bytes.getLong());
        return new PartialSnapshot(
                new SnapshotId(position, bytes.getLong(), bytes.getInt()), bytes.getLong());
    }

    private static int checksum(byte[] record) {
        CRC32C checksum = new CRC32C();
        checksum.update(record, 0, BYTES - Integer.BYTES);
        return (int) checksum.getValue();
    }
}
