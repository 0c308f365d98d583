package dev.lockstep.raft.rocksdb;

import java.util.Arrays;
import java.util.List;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Removes deletions that RocksDB would keep for good. A file that overlaps no other moves to the
 * last level unchanged, as those of a drained queue do. Rewriting it there involves no other file.
 */
final class LastLevelCompaction {
    /** A snapshot or a close waits for the run, so it ends after as much as a full write buffer. */
    private static final long MAX_BYTES = 64 << 20;

    private LastLevelCompaction() {}

    /** Rewrites the last level's files in which most entries are deletions. */
    static void run(RocksDB db) throws RocksDBException {
        int last = db.numberLevels() - 1;
        long bytes = 0;
        try (CompactionOptions options = new CompactionOptions()) {
            options.setCompression(CompressionType.DISABLE_COMPRESSION_OPTION); // as configured
            for (LiveFileMetaData file : db.getLiveFilesMetaData()) {
                if (bytes < MAX_BYTES
                        && file.level() == last
                        && 2 * file.numDeletions() > file.numEntries()
                        && !file.beingCompacted()
                        && Arrays.equals(file.columnFamilyName(), RocksDB.DEFAULT_COLUMN_FAMILY)) {
                    db.compactFiles(options, List.of(file.fileName()), last, 0, null);
                    bytes += file.size();
                }
            }
        }
    }
}
