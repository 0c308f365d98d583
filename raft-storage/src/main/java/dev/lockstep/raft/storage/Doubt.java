package dev.lockstep.raft.storage;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which parts of a replica's state are unknown because records were lost. A later record can
 * restore a part.
 */
final class Doubt {
    private @Nullable Loss everything;
    private @Nullable Loss founding;
    private @Nullable Loss hardState;
    private @Nullable Loss entries;

    /** The record checksums of lost entries by index, where known. */
    private final TreeMap<Long, Integer> checksums = new TreeMap<>();

    void everything(Loss why) {
        everything = everything == null ? why : everything;
    }

    void founding(Loss why) {
        founding = why;
    }

    void foundingIsKnown() {
        founding = null;
    }

    void hardState(Loss why) {
        hardState = why;
    }

    void hardStateIsKnown() {
        hardState = null;
    }

    void entry(RecordHead entry, Loss why) {
        assert entry.kind() == RecordKind.ENTRY : entry;
        checksums.put(entry.index(), entry.checksum());
        entries(why);
    }

    synchronized void entryIsKnown(long index) {
        checksums.remove(index);
    }

    /** Drops the checksums at and after the index. */
    synchronized void truncatedFrom(long index) {
        checksums.tailMap(index, true).clear();
    }

    /** Returns whether the checksum matches that of the lost entry, or none is known. */
    synchronized boolean allows(long index, int checksum) {
        Integer known = checksums.get(index);
        return known == null || known == checksum;
    }

    void entries(Loss why) {
        entries = entries == null ? why : entries;
    }

    /** Inherits the lost entries of a replica whose other state a checkpoint has restored. */
    void entriesLostWith(Doubt other) {
        entries = other.everything == null ? other.entries : other.everything;
        checksums.putAll(other.checksums);
    }

    /** Drops the checksums of entries that were replaced or removed between the two indexes. */
    synchronized void keepOnlyOf(EntryIndex now, EntryIndex before) {
        checksums
                .keySet()
                .removeIf(
                        index ->
                                !before.contains(before.termAt(index), index)
                                        || !now.contains(before.termAt(index), index));
    }

    void entriesAreKnown() {
        entries = null;
    }

    /** Returns whether unidentified records were lost, which may have changed any state. */
    boolean isOfEverything() {
        return everything != null;
    }

    /** Returns whether some entries are known only by position. */
    boolean isOfEntries() {
        return entries != null;
    }

    boolean isOfFounding() {
        return founding != null || everything != null;
    }

    /** Returns the loss that forces a reset of the replica, or null if there is none. */
    @Nullable Loss fatal() {
        if (everything != null) {
            return everything;
        }
        return founding != null ? founding : hardState;
    }

    /** Returns why some entries are known only by position, or null if all are readable. */
    @Nullable Loss ofEntries() {
        return entries;
    }
}
