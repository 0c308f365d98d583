package dev.lockstep.raft.storage;

import dev.lockstep.raft.model.Fault;
import java.util.List;

/**
 * Describes one corrupt or missing part of a log. Immutable.
 *
 * @param code {@code LOG_CORRUPT}, {@code LOG_GAP}, {@code INCOMPATIBLE_VERSION}, or {@code
 *     STORAGE_FAILED} for an unreadable segment header
 * @param file the file name
 * @param offset the file offset of the problem
 * @param from the file offset of the affected batch; the log before it is intact or was already
 *     reported
 * @param what a description of the problem
 * @param lost the unreadable records that a batch directory identifies
 * @param allNamed whether {@code lost} is complete
 */
public record StoredDamage(
        Fault.Code code,
        String file,
        long offset,
        long from,
        String what,
        List<LostRecord> lost,
        boolean allNamed) {
    public StoredDamage {
        lost = List.copyOf(lost);
    }

    /** Returns whether records are or may be lost. */
    public boolean isLoss() {
        return !allNamed || !lost.isEmpty();
    }

    /**
     * Identifies an unreadable record.
     *
     * @param kind the record type, such as {@code ENTRY}
     * @param group the group key
     * @param term see {@link StoredRecord#term}
     * @param index see {@link StoredRecord#index}
     */
    public record LostRecord(String kind, long group, long term, long index) {}
}
