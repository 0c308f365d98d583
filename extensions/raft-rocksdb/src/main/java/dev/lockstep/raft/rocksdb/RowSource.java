package dev.lockstep.raft.rocksdb;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** One version of the stored rows. Read errors are thrown as {@code UncheckedIOException}. */
interface RowSource {
    byte @Nullable [] get(byte[] key);

    /** Like {@link #get}, for a row that the application asks for, and so may ask for again. */
    default byte @Nullable [] getAndKeep(byte[] key) {
        return get(key);
    }

    /** Returns the first rows of a range: at most {@code limit}, and none only if it has none. */
    List<Row<byte[], byte[]>> page(KeyRange range, boolean descending, int limit);

    /**
     * Like {@link #page}, but may stop at a long run of deleted rows: with null, if that is first.
     */
    default @Nullable List<Row<byte[], byte[]>> pageBeforeDeletions(
            KeyRange range, boolean descending, int limit) {
        return page(range, descending, limit);
    }
}
