package dev.lockstep.raft.runtime.checkpoint;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.PartialSnapshot;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.runtime.files.ProgressRecord;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.plugin.StoreReads;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A replica's published checkpoints. Each completes the snapshot by reference at its position,
 * which is written last: a checkpoint without one is a leftover. Thread-safe.
 */
final class Checkpoints {
    private static final Logger LOG = Loggers.of(Checkpoints.class);
    private static final String PUBLISHED = "snapshot-";
    static final String CAPTURED = "captured-";

    /** The prefix that {@code CheckpointStateMachine}'s default methods use. */
    private static final String PACKED = "packed-";

    final Path root;
    private final GroupId group;
    private final SnapshotStore store;
    private final Map<LogPosition, Published> published =
            new ConcurrentSkipListMap<>(
                    Comparator.comparingLong(LogPosition::index)
                            .thenComparingLong(LogPosition::term));

    /** A checkpoint, which is deleted when it is neither listed nor read. */
    static final class Published {
        final Layout layout;
        final SnapshotMeta meta;

        /** Whether this replica has read all of it. */
        final boolean isVerified;

        final AtomicBoolean used = new AtomicBoolean(true);
        private final AtomicInteger references = new AtomicInteger(1);

        Published(Layout layout, SnapshotMeta meta, boolean isVerified) {
            this.layout = layout;
            this.meta = meta;
            this.isVerified = isVerified;
        }

        InputStream open(long offset) throws IOException {
            if (references.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
                throw new FileNotFoundException(layout.directory.toString());
            }
            used.set(true);
            return new PackedStream(layout, offset, this::release);
        }

        private void release() {
            if (references.decrementAndGet() == 0) {
                FileTrees.delete(layout.directory);
            }
        }
    }

    Checkpoints(GroupId group, SnapshotStore store, Path root) {
        this.group = group;
        this.store = store;
        this.root = root;
    }

    static @Nullable PartialSnapshot readRecord(Path directory) throws IOException {
        Path file = directory.resolve(Layout.RECORD);
        return Files.notExists(file) ? null : ProgressRecord.decode(Files.readAllBytes(file));
    }

    /** Finds the checkpoints of an earlier replica, and changes nothing. */
    void load() throws IOException {
        List<Map.Entry<SnapshotId, Path>> found = new ArrayList<>();
        for (Path directory : directories(PUBLISHED)) {
            PartialSnapshot record = readRecord(directory);
            if (record != null) {
                found.add(Map.entry(record.id(), directory));
            }
        }
        // The names are random, and a simulation needs the same order in every run.
        found.sort(Comparator.comparingLong(entry -> entry.getKey().position().index()));
        for (Map.Entry<SnapshotId, Path> entry : found) {
            Path directory = entry.getValue();
            SnapshotId reference = referenceAt(entry.getKey().position());
            if (reference != null) {
                try {
                    load(new Layout(directory, entry.getKey()), reference);
                } catch (NoSuchFileException | StorageException e) {
                    if (e instanceof StorageException known
                            && known.fault().code() != Fault.Code.SNAPSHOT_CORRUPT) {
                        throw e;
                    }
                    LOG.warn("{}: ignoring the corrupt checkpoint {}", group, directory, e);
                }
            }
        }
    }

    @Nullable SnapshotId referenceAt(LogPosition position) throws IOException {
        return StoreReads.snapshots(store, group).stream()
                .filter(id -> id.position().equals(position))
                .findAny()
                .orElse(null);
    }

    private void load(Layout layout, SnapshotId reference) throws IOException {
        try (InputStream in = new PackedStream(layout, 0, () -> {});
                InputStream stored = store.open(group, reference)) {
            SnapshotReader reader = new SnapshotReader(in, layout.directory.toString());
            // Recovery from a lost quorum keeps a snapshot's position, but replaces its members.
            Membership members =
                    new SnapshotReader(stored, "snapshot " + reference).meta().membership();
            if (reader.group().equals(group) && reader.meta().membership().equals(members)) {
                published.put(layout.id.position(), new Published(layout, reader.meta(), false));
            }
        }
    }

    void deleteLeftovers() throws IOException {
        for (String prefix : List.of(PUBLISHED, CAPTURED, PACKED)) {
            for (Path directory : directories(prefix)) {
                if (all().stream().noneMatch(one -> one.layout.directory.equals(directory))) {
                    FileTrees.delete(directory);
                }
            }
        }
    }

    private List<Path> directories(String prefix) throws IOException {
        return Files.notExists(root)
                ? List.of()
                : Directories.list(root).stream()
                        .filter(path -> path.getFileName().toString().startsWith(prefix))
                        .toList();
    }

    /**
     * Returns a name that no replica has used, because an earlier one's backup may still delete its
     * own.
     */
    Path newName(String prefix) {
        return root.resolve(prefix + UUID.randomUUID());
    }

    Collection<Published> all() {
        return published.values();
    }

    @Nullable Published at(LogPosition position) {
        return published.get(position);
    }

    /** Makes a complete checkpoint durable, and then its snapshot by reference. */
    void publish(Layout staged, SnapshotMeta meta, BooleanSupplier isWanted) throws IOException {
        staged.record(staged.tailAt);
        FileTrees.sync(staged.directory);
        Path directory = newName(PUBLISHED);
        BusyFiles.rename(staged.directory, directory);
        Directories.sync(root);
        Published added = new Published(new Layout(directory, staged.id), meta, true);
        // A failed write may still take effect, so the checkpoint stays until it expires.
        unlisted(published.put(meta.position(), added));
        write(
                byReference(meta),
                new SnapshotStore.Content() {
                    @Override
                    public void writeTo(SnapshotWriter out) throws IOException {
                        try (InputStream in = added.open(0)) {
                            new SnapshotReader(in, directory.toString())
                                    .section(SnapshotSection.REPLICATED)
                                    .transferTo(out.section(SnapshotSection.REPLICATED));
                        }
                    }

                    @Override
                    public boolean isWanted() {
                        return isWanted.getAsBoolean();
                    }
                });
    }

    /** The store allows one writer per group, and a download writes too. */
    synchronized SnapshotId write(SnapshotMeta meta, SnapshotStore.Content content)
            throws IOException {
        return store.write(group, meta, content);
    }

    static SnapshotMeta byReference(SnapshotMeta meta) {
        return new SnapshotMeta(
                meta.position(),
                meta.configurationIndex(),
                meta.membership(),
                meta.timestampMillis(),
                true,
                meta.withoutCommands());
    }

    void remove(@Nullable Published old) throws IOException {
        if (old != null && published.remove(old.meta.position(), old)) {
            unlisted(old);
        }
    }

    private static void unlisted(@Nullable Published old) throws IOException {
        if (old != null) {
            try {
                // After a crash, a partly deleted checkpoint must not pass for a whole one.
                BusyFiles.deleteIfExists(old.layout.directory.resolve(Layout.RECORD));
                Directories.sync(old.layout.directory);
            } catch (NoSuchFileException e) {
                // Something else has deleted it.
            } finally {
                old.release();
            }
        }
    }
}
