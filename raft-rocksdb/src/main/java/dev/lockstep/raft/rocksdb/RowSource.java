package dev.lockstep.raft.rocksdb;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** One version of the stored rows. Read errors are thrown as {@code UncheckedIOException}. */
interface RowSource {
    byte @Nullable [] get(byte[] key);

    /** Returns the first rows of a range: at most {@code limit}, and none only if it has none. */
    List<Row<byte[], byte[]>> page(KeyRange range, boolean descending, int limit);
}
