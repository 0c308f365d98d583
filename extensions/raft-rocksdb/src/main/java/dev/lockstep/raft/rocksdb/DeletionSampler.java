package dev.lockstep.raft.rocksdb;

import java.util.function.Predicate;

/**
 * Estimates how many bytes in the files a batch deletes. RocksDB counts only deletions, and cannot
 * tell those of large stored rows from those of a queue, whose rows never reach a file. Not
 * thread-safe.
 */
final class DeletionSampler {
    /** One lookup per default block of deleted rows, so that small rows share its cost. */
    private static final int SAMPLE_BYTES = 4096;

    private final Predicate<byte[]> isInFiles;
    private DeletedBytes unsampled = DeletedBytes.NONE;
    private DeletedBytes found = DeletedBytes.NONE;

    DeletionSampler(Predicate<byte[]> isInFiles) {
        this.isInFiles = isInFiles;
    }

    void onDelete(byte[] key, byte[] value) {
        // The deletion repeats the key.
        unsampled = unsampled.plus(new DeletedBytes(1, 2L * key.length + value.length));
        if (unsampled.bytes() >= SAMPLE_BYTES) {
            if (isInFiles.test(key)) {
                found = found.plus(unsampled);
            }
            unsampled = DeletedBytes.NONE;
        }
    }

    /** Returns the estimate since the last call. */
    DeletedBytes take() {
        DeletedBytes taken = found;
        found = DeletedBytes.NONE;
        return taken;
    }
}
