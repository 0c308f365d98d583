package dev.lockstep.raft.rocksdb;

import java.nio.ByteBuffer;

/** An estimate of the deleted rows that are still in a database's files, before compression. */
record DeletedBytes(long rows, long bytes) {
    static final DeletedBytes NONE = new DeletedBytes(0, 0);

    static DeletedBytes decode(byte[] stored) {
        ByteBuffer in = ByteBuffer.wrap(stored);
        return new DeletedBytes(in.getLong(), in.getLong());
    }

    byte[] encode() {
        return ByteBuffer.allocate(2 * Long.BYTES).putLong(rows).putLong(bytes).array();
    }

    DeletedBytes plus(DeletedBytes other) {
        return new DeletedBytes(rows + other.rows, bytes + other.bytes);
    }

    DeletedBytes minus(DeletedBytes other) {
        return new DeletedBytes(rows - other.rows, bytes - other.bytes);
    }

    /** Returns the share of at most that many rows. */
    DeletedBytes limitTo(long maxRows) {
        return rows <= maxRows
                ? this
                : new DeletedBytes(maxRows, (long) ((double) bytes * maxRows / rows));
    }
}
