package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** The production log in its own directory, with one group that writes to it. */
final class BenchedLog implements AutoCloseable {
    private static final long TERM = 1;

    /** The log size that triggers compaction, so that segment files are recycled. */
    private static final long KEPT_BYTES = 160L << 20;

    private final LogStore store;
    private final GroupId group;
    private long last;
    private long base;
    private long retainedBytes;

    BenchedLog(Path directory, String name) throws IOException {
        store = open(directory);
        group = GroupId.of(name);
        last = store.replica(group).lastIndex();
        base = store.replica(group).base().index();
        if (last == 0) {
            store.append(new ReplicaWrite(group, null, new HardState(TERM, null), 0, List.of()));
            store.sync();
        }
    }

    static LogStore open(Path directory) throws IOException {
        return FileStorage.in(directory).open(new ClusterId("bench"), NodeId.of("n1"));
    }

    static Payload payload(int bytes) {
        byte[] random = new byte[bytes];
        new Random(bytes).nextBytes(random);
        return Payload.wrap(random);
    }

    LogStore store() {
        return store;
    }

    /** Appends entries with this payload, and returns when they are durable. */
    void append(Payload payload, int count) throws IOException {
        take(payload, count);
        store.sync();
    }

    /**
     * Appends batches with one sync each. Like a busy host, it prepares the next batch during the
     * sync of the previous one.
     */
    void append(Payload payload, int count, int batches) throws IOException {
        take(payload, count);
        for (int left = batches - 1; left > 0; left--) {
            long before = last;
            store.sync(() -> take(payload, count));
            if (last == before) {
                take(payload, count);
            }
        }
        store.sync();
        compactIfLong();
    }

    private void take(Payload payload, int count) throws IOException {
        List<Entry> entries = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            entries.add(new Entry(TERM, ++last, EntryKind.COMMAND, last, payload));
        }
        store.append(new ReplicaWrite(group, null, null, 0, entries));
        retainedBytes += (long) count * payload.size();
    }

    /** Compacts the older half of a long log, as a snapshot would. */
    void compactIfLong() throws IOException {
        if (retainedBytes > KEPT_BYTES) {
            retainedBytes -= KEPT_BYTES / 2;
            base += (last - base) / 2;
            store.append(
                    new ReplicaWrite(group, null, null, 0, new LogPosition(TERM, base), List.of()));
            store.sync();
        }
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
