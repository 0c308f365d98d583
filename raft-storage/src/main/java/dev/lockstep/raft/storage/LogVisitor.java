package dev.lockstep.raft.storage;

/** Receives the findings of {@link StorageInspection#walk}, in log order, on the calling thread. */
public interface LogVisitor {
    /** Receives an intact record. */
    void record(StoredRecord record);

    /** Receives a report of durable data that is corrupt or missing. */
    void damage(StoredDamage damage);

    /**
     * Receives the location of a batch torn by a crash. This is not corruption: the batch was never
     * acknowledged, and the next open erases it.
     *
     * @param file the segment's file name
     * @param offset the file offset at which the batch starts
     */
    void unfinished(String file, long offset);
}
