package dev.lockstep.raft.storage.format;

import java.nio.ByteBuffer;

/**
 * The header of a record, which the batch directory repeats.
 *
 * <pre>
 *   0  u32  length of the whole record
 *   4  u32  CRC-32C over the record without this field
 *   8  u8   kind
 *   9  u64  group key
 *  17  u64  term
 *  25  u64  index
 *  33       body
 * </pre>
 *
 * Only the block checksums cover the location. An entry's record checksum is therefore the same on
 * every host, and can validate a peer's copy of a corrupt entry.
 *
 * @param length the size of the whole record
 * @param checksum the CRC-32C of the record
 * @param kind the record type
 * @param group the group key, or 0 for none
 * @param term a term or flags, depending on the kind; see {@code docs/internals/disk-format.md}
 * @param index an index, a count or a segment number, depending on the kind
 */
public record RecordHeader(
        int length, int checksum, RecordKind kind, long group, long term, long index)
        implements BatchDirectory.Listed {
    public static final int BYTES = 33;
    public static final int CHECKSUM_AT = 4;
    public static final int KIND_AT = 8;
    public static final int INDEX_AT = 25;

    @Override
    public int count() {
        return 1;
    }

    @Override
    public void listTo(ByteBuffer directory) {
        directory.putInt(length).putInt(checksum);
    }

    /** A faster {@code equals}, since recovery compares every record of the log. */
    public boolean isSame(RecordHeader other) {
        return checksum == other.checksum
                && index == other.index
                && length == other.length
                && kind == other.kind
                && group == other.group
                && term == other.term;
    }

    /** Reads a header and advances the buffer past it. */
    public static RecordHeader read(ByteBuffer from) throws CorruptDataException {
        int length = from.getInt();
        int checksum = from.getInt();
        RecordKind kind = RecordKind.ofCode(from.get());
        return new RecordHeader(
                length, checksum, kind, from.getLong(), from.getLong(), from.getLong());
    }

    @Override
    public String toString() {
        return kind
                + " "
                + term
                + ":"
                + index
                + " (group key "
                + Long.toHexString(group)
                + ", "
                + length
                + " bytes, checksum "
                + Integer.toHexString(checksum)
                + ")";
    }
}
