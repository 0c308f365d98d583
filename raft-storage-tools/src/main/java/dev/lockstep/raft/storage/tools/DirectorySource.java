package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.runtime.apply.StoreNotes;
import dev.lockstep.raft.runtime.backup.EntryCursor;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotSection;
import java.io.BufferedInputStream;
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
    private final Path path;
    private final RecoveredReplica replica;
    private final Map<Long, SnapshotId> snapshots = new HashMap<>();
    private final NavigableSet<Long> starts = new TreeSet<>();

    private DirectorySource(Closeable lock, LogStore store, GroupId group, Path path)
            throws IOException {
        this.lock = lock;
        this.store = store;
        this.group = group;
        this.path = path;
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
    public long baseIndex() {
        return replica.base().index();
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
    public AppliedState stateOfStore(List<Note> stored) throws IOException {
        try {
            StoreNotes notes = new StoreNotes(stored);
            SnapshotMeta snapshot = replica.snapshot();
            LogPosition begin = snapshot == null ? replica.base() : snapshot.position();
            LogPosition reached = notes.reached();
            if (!notes.belongTo(group, replica)) {
                throw mismatch("it belongs to another replica or group");
            }
            if (reached.index() < begin.index()
                    || replica.termAt(reached.index()) != reached.term()) {
                throw mismatch(
                        "it ends at %s, which is not in the log from index %d to %d"
                                .formatted(reached, begin.index(), replica.lastIndex()));
            }
            AppliedState state = sessionsAt(begin);
            EntryCursor entries = entriesAfter(begin.index());
            while (state.index() < reached.index()) {
                Entry entry = Objects.requireNonNull(entries.next());
                Payload unused = state.apply(entry, command -> storedResult(notes, entry));
            }
            return state;
        } catch (IllegalArgumentException e) {
            throw mismatch("its notes cannot be used: " + e.getMessage());
        }
    }

    private static Payload storedResult(StoreNotes notes, Entry entry) {
        Payload result =
                entry.kind() == EntryKind.SESSION_COMMAND ? notes.takeResult(entry) : Payload.EMPTY;
        if (result == null) {
            throw new IllegalArgumentException("they lack the result at index " + entry.index());
        }
        return result;
    }

    private AppliedState sessionsAt(LogPosition position) throws IOException {
        AppliedState state = new AppliedState();
        if (position.index() == 0) {
            return state;
        }
        for (SnapshotId id : store.snapshots().list(group)) {
            if (id.position().equals(position)) {
                try (var in = new BufferedInputStream(store.snapshots().open(group, id))) {
                    SnapshotReader reader =
                            new SnapshotReader(in, "snapshot " + id + " in " + path);
                    state.restore(
                            Payload.wrap(
                                    reader.section(SnapshotSection.REPLICATED).readAllBytes()));
                    return state;
                }
            }
        }
        throw new RefusedException(
                path + " has lost its snapshot at " + position + ". Replay another host's data.");
    }

    private RefusedException mismatch(String what) {
        return new RefusedException(
                ("the state machine's store does not match group '%s' in %s: %s."
                                + " Nothing was changed. Copy the directory and the store from the"
                                + " same stopped host%s.")
                        .formatted(
                                group,
                                path,
                                what,
                                starts.isEmpty() ? "" : ", or use an empty store"));
    }

    @Override
    public boolean hasDiverged() throws IOException {
        Fault fault = store.recordedFault(group);
        return fault != null && fault.code() == Fault.Code.STATE_DIVERGED;
    }

    @Override
    public @Nullable InputStream openDiverged() throws IOException {
        return hasDiverged() ? store.snapshots().openDiverged(group) : null;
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
