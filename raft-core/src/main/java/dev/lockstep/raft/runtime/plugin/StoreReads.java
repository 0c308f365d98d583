package dev.lockstep.raft.runtime.plugin;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.SnapshotStore;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads from a store that may be a plug-in, and assumes no more of it than necessary. */
public final class StoreReads {
    private StoreReads() {}

    /**
     * Reads a page that ends before the first missing entry. A range scan skips a lost row.
     *
     * @throws IOException also if the entry at {@code from} is missing
     */
    public static List<Entry> entries(LogStore store, GroupId group, long from, int maxBytes)
            throws IOException {
        List<Entry> page = store.read(group, from, maxBytes);
        int count = 0;
        for (Entry entry : page) {
            if (entry.index() != from + count) {
                break;
            }
            count++;
        }
        if (count == 0) {
            throw new IOException(
                    "the log store %s has lost entry %d of group %s: LogStore.read returned %s"
                            .formatted(
                                    store.getClass().getName(),
                                    from,
                                    group,
                                    page.isEmpty()
                                            ? "nothing"
                                            : "entry " + page.get(0).index() + " first"));
        }
        return count == page.size() ? page : page.subList(0, count);
    }

    /**
     * Lists one snapshot per position. A store may keep a snapshot by reference beside the full one
     * that was written later, and the larger one serves every purpose of the other.
     */
    public static List<SnapshotId> snapshots(SnapshotStore store, GroupId group)
            throws IOException {
        Map<LogPosition, SnapshotId> largest = new LinkedHashMap<>();
        for (SnapshotId id : store.list(group)) {
            largest.merge(
                    id.position(), id, (one, next) -> one.bytes() > next.bytes() ? one : next);
        }
        return List.copyOf(largest.values());
    }
}
