package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.plugin.StoreReads;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A replica's data: its latest snapshot, if any, and the entries after it. */
public interface ReplicaData {
    /**
     * Returns the snapshot's metadata, or null if there is no snapshot and the entries start at
     * index 1.
     */
    @Nullable SnapshotMeta snapshot();

    /** Opens the snapshot file. */
    InputStream openSnapshot() throws IOException;

    /** Passes all entries after the snapshot to the consumer, in order. */
    void entries(EntryConsumer consumer) throws IOException;

    /** Receives entries in batches. */
    interface EntryConsumer {
        void accept(List<Entry> entries) throws IOException;
    }

    /** Returns the position just before the first entry. */
    default LogPosition base() {
        SnapshotMeta snapshot = snapshot();
        return snapshot == null ? LogPosition.ZERO : snapshot.position();
    }

    /**
     * Returns a group's data in a store.
     *
     * @param last the index of the last entry to include
     */
    static ReplicaData of(LogStore store, GroupId group, RecoveredReplica replica, long last) {
        return new ReplicaData() {
            private static final int READ_BYTES = 1 << 20;

            @Override
            public @Nullable SnapshotMeta snapshot() {
                return replica.snapshot();
            }

            @Override
            public InputStream openSnapshot() throws IOException {
                return store.snapshots().open(group, id(store, group, replica));
            }

            @Override
            public void entries(EntryConsumer consumer) throws IOException {
                for (long next = base().index() + 1; next <= last; ) {
                    List<Entry> read = StoreReads.entries(store, group, next, READ_BYTES);
                    int count = (int) Math.min(read.size(), last - next + 1);
                    consumer.accept(read.subList(0, count));
                    next += count;
                }
            }
        };
    }

    private static SnapshotId id(LogStore store, GroupId group, RecoveredReplica replica)
            throws IOException {
        SnapshotMeta wanted = replica.snapshot();
        for (SnapshotId id : StoreReads.snapshots(store.snapshots(), group)) {
            if (wanted != null && id.position().equals(wanted.position())) {
                return id;
            }
        }
        throw new IOException("the snapshot of group '" + group + "' is missing");
    }
}
