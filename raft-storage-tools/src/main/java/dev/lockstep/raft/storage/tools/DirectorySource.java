package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.backup.EntryCursor;
import dev.lockstep.raft.spi.LogStore;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Supplies a replay from the data directory of a stopped host. */
final class DirectorySource implements ReplaySource {
    private static final int READ_BYTES = 1 << 20;

    private final Closeable lock;
    private final LogStore store;
    private final GroupId group;
    private final RecoveredReplica replica;
    private final Map<Long, SnapshotId> snapshots = new HashMap<>();
    private final NavigableSet<Long> starts = new TreeSet<>();

    private DirectorySource(Closeable lock, LogStore store, GroupId group, Path path)
            throws IOException {
        this.lock = lock;
        this.store = store;
        this.group = group;
        replica = Groups.unaffected(store, group);
        if (replica.id().isWitness()) {
            throw new RefusedException(
                    path
                            + " holds a witness of group '"
                            + group
                            + "', which stores no commands or state. Replay the directory of a"
                            + " full replica.");
        }
        if (replica.base().index() == 0) {
            starts.add(0L);
        }
        if (!Groups.hasExternalState(replica)) {
            for (SnapshotId id : store.snapshots().list(group)) {
                long index = id.position().index();
                if (replica.termAt(index) == id.position().term()) {
                    snapshots.put(index, id);
                    starts.add(index);
                }
            }
        }
        if (starts.isEmpty()) {
            throw new RefusedException(
                    "the snapshot of group '"
                            + group
                            + "' in "
                            + path
                            + " holds no state: it refers to the store of a durable state machine,"
                            + " and the log starts only after index "
                            + replica.base().index()
                            + ". Replay an online backup ('lockstep backup'), which includes the"
                            + " store.");
        }
    }

    static DirectorySource open(Path path, GroupId group, @Nullable Path snapshotDirectory)
            throws IOException {
        SharedLock lock = SharedLock.on(path);
        LogStore store = null;
        try {
            DataDirectory directory = DataDirectory.lockedElsewhere(path, snapshotDirectory);
            Groups.check(directory, group);
            store = directory.open();
            return new DirectorySource(lock, store, group, path);
        } catch (IOException | RuntimeException e) {
            try (lock) {
                if (store != null) {
                    store.close();
                }
            }
            throw e;
        }
    }

    @Override
    public NavigableSet<Long> starts() {
        return starts;
    }

    @Override
    public long lastIndex() {
        return replica.lastIndex();
    }

    /** Hosts do not store the commit index. No leader can overwrite the log of a sole voter. */
    @Override
    public long committedIndex() {
        Membership members = replica.membership();
        if (members != null
                && members.replicas().stream()
                        .filter(members::isVoter)
                        .toList()
                        .equals(List.of(replica.id()))) {
            return replica.lastIndex();
        }
        SnapshotMeta snapshot = replica.snapshot();
        return snapshot == null ? 0 : snapshot.position().index();
    }

    @Override
    public InputStream openSnapshot(long index) throws IOException {
        return store.snapshots().open(group, Objects.requireNonNull(snapshots.get(index)));
    }

    @Override
    public @Nullable InputStream openDiverged() throws IOException {
        Fault fault = store.recordedFault(group);
        boolean isHalted = fault != null && fault.code() == Fault.Code.STATE_DIVERGED;
        return isHalted ? store.snapshots().openDiverged(group) : null;
    }

    @Override
    public EntryCursor entriesAfter(long index) {
        return new EntryCursor() {
            private final Queue<Entry> read = new ArrayDeque<>();
            private long next = index + 1;

            @Override
            public @Nullable Entry next() throws IOException {
                if (read.isEmpty() && next <= replica.lastIndex()) {
                    read.addAll(store.read(group, next, READ_BYTES));
                    next += read.size();
                }
                return read.poll();
            }
        };
    }

    @Override
    public void close() throws IOException {
        try (lock) {
            store.close();
        }
    }

    /** A JVM can lock a file only once, so the replays of one directory share its lock. */
    private static final class SharedLock implements Closeable {
        private static final Map<Path, SharedLock> HELD = new HashMap<>();

        private final Path key;
        private final DataDirectory directory;
        private int users;

        private SharedLock(Path key, DataDirectory directory) {
            this.key = key;
            this.directory = directory;
        }

        static SharedLock on(Path path) throws IOException {
            Path key = path.toRealPath();
            synchronized (HELD) {
                SharedLock lock = HELD.get(key);
                if (lock == null) {
                    lock = new SharedLock(key, DataDirectory.shared(path));
                    HELD.put(key, lock);
                }
                lock.users++;
                return lock;
            }
        }

        @Override
        public void close() throws IOException {
            synchronized (HELD) {
                if (--users == 0) {
                    HELD.remove(key);
                    directory.close();
                }
            }
        }
    }
}
