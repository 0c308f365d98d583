package dev.lockstep.raft.storage;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.SnapshotReader;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores snapshots in the host's directory, one file each. A snapshot is written to a temporary file, synced, read back and verified. Only then is it renamed and the directory synced. A published snapshot is therefore complete and durable before any caller learns of it.
 */
final class SnapshotFiles implements SnapshotStore, Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);

    /**
     * The size of the trailer, which holds the file's length and checksum.
     */
    private static final int END_BYTES = 13;

    private static final int BUFFER_BYTES = 256 << 10;

    /**
     * The bytes of a download that one call verifies.
     */
    private static final int PROVEN_BYTES = BUFFER_BYTES;

    private final Disk disk;
    private final SnapshotRoom room;

    /**
     * All snapshot files, including temporary ones, sorted so that a group's are adjacent. Cached because listing the directory for each group is slow and nothing else creates them.
     */
    private final ConcurrentSkipListSet<String> names = new ConcurrentSkipListSet<>();

    /**
     * Snapshot IDs by file name. Published files never change.
     */
    private final ConcurrentHashMap<String, SnapshotId> known = new ConcurrentHashMap<>();

    /**
     * The corrupt or unreadable files, which stay on disk but are not listed.
     */
    private final Set<String> damaged = ConcurrentHashMap.newKeySet();

    private final ConcurrentHashMap<GroupId, Fetched> fetched = new ConcurrentHashMap<>();

    /**
     * Once set, another host may own the directory.
     */
    private volatile boolean closed;

    private static final class Fetched implements Closeable {
        final SnapshotId id;
        final Disk.File file;
        final OutputStream out;
        long bytes;

        /**
         * Null until all bytes have arrived.
         */
        @Nullable InputStream readBack;

        /**
         * Null until verification starts.
         */
        @Nullable SnapshotReader proof;

        Fetched(SnapshotId id, Disk.File file) {
            this.id = id;
            this.file = file;
            this.out = DiskStreams.writing(file);
        }

        @Override
        public void close() throws IOException {
            try (file) {
                if (readBack != null) {
                    readBack.close();
                }
            }
        }
    }

    SnapshotFiles(Disk disk, SnapshotRoom room) throws IOException {
        this.disk = disk;
        this.room = room;
        for (String name : disk.list()) {
            if (SnapshotName.isPublished(name) || SnapshotName.isAside(name)) {
                names.add(name);
            }
        }
    }

    /**
     * Deletes temporary files left by an earlier process.
     */
    static void removeUnfinished(Disk disk) throws IOException {
        for (String name : disk.list()) {
            if (SnapshotName.isAside(name)) {
                disk.delete(name);
            }
        }
    }

    /**
     * Deletes the snapshots of removed groups.
     * @param removed the keys of groups whose removal is durable
     */
    static void deleteAll(Disk disk, Set<Long> removed) throws IOException {
        for (String name : disk.list()) {
            if (SnapshotName.isPublished(name) && removed.contains(SnapshotName.groupKey(name))) {
                disk.delete(name);
            }
        }
    }

    @Override
    public List<SnapshotId> list(GroupId group) throws IOException {
        List<SnapshotId> all = new ArrayList<>();
        for (LogPosition position : positions(group)) {
            String name = SnapshotName.published(group, position);
            if (!damaged.contains(name)) {
                SnapshotId id = known.get(name);
                try {
                    all.add(id != null ? id : readId(name, position));
                } catch (NoSuchFileException e) {
                    if (names.contains(name)) {
                        throw e;
                    } // otherwise it was deleted concurrently
                }
            }
        }
        return all;
    }

    /**
     * Returns the positions of a group's published files, usable or not, by ascending index.
     */
    private List<LogPosition> positions(GroupId group) {
        List<LogPosition> all = new ArrayList<>();
        String prefix = SnapshotName.prefix(group);
        for (String name : names.subSet(prefix, prefix + Character.MAX_VALUE)) {
            LogPosition position = SnapshotName.position(group, name);
            if (position != null) {
                all.add(position);
            }
        }
        all.sort(Comparator.comparingLong(LogPosition::index));
        return all;
    }

    private SnapshotId readId(String name, LogPosition position) throws IOException {
        try (Disk.File file = disk.openToRead(name)) {
            ByteBuffer end = ByteBuffer.allocate(END_BYTES);
            long size = file.size();
            if (size < END_BYTES || file.read(end, size - END_BYTES) < END_BYTES) {
                throw Refusal.snapshot(disk, name, "it has only " + size + " bytes");
            }
            end.flip();
            if (end.get() != 0 || end.getLong() != size) {
                throw Refusal.snapshot(disk, name, "its trailer is corrupt");
            }
            SnapshotId id = new SnapshotId(position, size, end.getInt());
            known.put(name, id);
            return id;
        }
    }

    /**
     * Deletes a group's snapshots once its removal is durable. The next open retries failures.
     */
    void deleteAll(GroupId group) {
        try {
            Fetched part = fetched.remove(group);
            if (part != null) {
                part.close();
            }
            deleteIfThere(SnapshotName.fetched(group));
            for (LogPosition position : positions(group)) {
                delete(group, position);
            }
        } catch (IOException e) {
            LOG.warn("Could not delete the snapshots of removed group '{}'; the next start retries", group, e);
        }
    }

    /**
     * Quarantines the snapshots of a group's previous replica. The directory is synced even if there are none: a deleted snapshot must not reappear after a power loss and be taken for the new replica's.
     */
    void setAside(GroupId group) throws IOException {
        for (LogPosition position : positions(group)) {
            rename(SnapshotName.published(group, position));
        }
        disk.syncDirectory();
    }

    @Override
    public void setAside(GroupId group, LogPosition position) throws IOException {
        String name = SnapshotName.published(group, position);
        if (names.contains(name)) {
            rename(name);
            disk.syncDirectory();
        }
    }

    private void rename(String name) throws IOException {
        checkOpen();
        disk.rename(name, Segment.KEPT_PREFIX + name);
        names.remove(name);
        known.remove(name);
    }

    /**
     * Returns the newest snapshot with a valid header and trailer, or null if there is none. The body is read only when the state is restored, because reading it here would block the log for all groups. Older snapshots are kept until then.
     * @param base the log's base; earlier snapshots are unusable
     * @throws StorageException {@code SNAPSHOT_CORRUPT} if the log needs a snapshot and none is left; another fault if one may be intact but cannot be read now
     */
    @Nullable SnapshotMeta recover(GroupId group, LogPosition base) throws IOException {
        List<LogPosition> positions = positions(group);
        Collections.reverse(positions);
        SnapshotMeta found = null;
        StorageException damage = null;
        for (LogPosition position : positions) {
            if (found != null) {
                deleteIfDamaged(group, position);
            } else if (position.index() >= base.index()) {
                try {
                    found = readMeta(group, position);
                    damaged.remove(SnapshotName.published(group, position)); // readable again
                } catch (IOException e) {
                    LOG.error(
                            "The snapshot at {} of group '{}' is unusable; looking " + "for an older one",
                            position,
                            group,
                            e);
                    String name = SnapshotName.published(group, position);
                    damaged.add(name);
                    if (damage == null || isDamage(damage) && !isDamage(e)) {
                        damage = e instanceof StorageException known ? known : unread(name, e);
                    }
                }
            }
        }
        if (found != null) {
            return found;
        }
        if (damage != null && (base.index() > 0 || !isDamage(damage))) {
            throw damage;
        }
        if (base.index() > 0) { // otherwise the log is complete
            throw Refusal.snapshot(
                    disk,
                    "the snapshot at " + base + " of group '" + group + "', or a later one",
                    "it is missing, and the log starts after it");
        }
        return null;
    }

    private static boolean isDamage(IOException e) {
        return e instanceof StorageException known
                && known.fault().code() == Fault.Code.SNAPSHOT_CORRUPT;
    }

    private StorageException unread(String name, IOException why) {
        return new StorageException(
                new Fault(
                        Fault.Code.STORAGE_FAILED,
                        where(name) + " cannot be read: " + why + ". It may be intact, and nothing was changed. Repair the " + "disk, then close and reopen the group."),
                why);
    }

    /**
     * Deletes an older snapshot with a corrupt trailer. One with a read error is kept: it may be readable later, and needed if the newest turns out to be corrupt.
     */
    private void deleteIfDamaged(GroupId group, LogPosition position) throws IOException {
        String name = SnapshotName.published(group, position);
        try {
            SnapshotId unused = readId(name, position);
            damaged.remove(name);
        } catch (IOException e) {
            if (isDamage(e)) {
                delete(group, position);
            } else {
                LOG.warn(
                        "{} of group '{}' in {} cannot be read; keeping it in case " + "the error is transient",
                        name,
                        group,
                        disk,
                        e);
                damaged.add(name);
            }
        }
    }

    private SnapshotMeta readMeta(GroupId group, LogPosition position) throws IOException {
        String name = SnapshotName.published(group, position);
        SnapshotId unused = readId(name, position);
        try (InputStream in = new BufferedInputStream(DiskStreams.reading(disk.openToRead(name)))) {
            SnapshotReader reader = new SnapshotReader(in, name + " in " + disk);
            if (!reader.group().equals(group) || !reader.meta().position().equals(position)) {
                throw Refusal.snapshot(
                        disk,
                        name,
                        "it belongs to group '" + reader.group() + "' at " + reader.meta().position());
            }
            return reader.meta();
        }
    }

    @Override
    public SnapshotId write(GroupId group, SnapshotMeta meta, Content content) throws IOException {
        String aside = SnapshotName.taken(group);
        deleteIfThere(aside);
        List<SnapshotId> before = list(group);
        long lastBytes = before.isEmpty() ? 0 : before.get(before.size() - 1).bytes();
        try {
            SnapshotId id;
            try (Disk.File file = create(aside);
                    OutputStream out =
                            new BufferedOutputStream(
                                    room.watch(aside, lastBytes, DiskStreams.writing(file)),
                                    BUFFER_BYTES)) {
                SnapshotWriter writer = new SnapshotWriter(out, group, meta);
                content.writeTo(writer);
                id = writer.finish();
                out.flush();
                file.sync();
            }
            try (InputStream in = buffered(disk.openToProve(aside))) {
                SnapshotMeta unusedMeta = SnapshotReader.check(in, where(aside), group, id);
            }
            if (!content.isWanted()) {
                throw new IOException("the snapshot at " + id.position() + " of group '" + group + "' is no longer needed");
            }
            publish(aside, group, id);
            return id;
        } catch (IOException | RuntimeException | Error e) {
            deleteQuietly(aside, e);
            throw e;
        }
    }

    /**
     * Gives a temporary file its final name, durably. The caller has verified every byte.
     */
    private void publish(String aside, GroupId group, SnapshotId id) throws IOException {
        String name = SnapshotName.published(group, id.position());
        checkOpen();
        disk.rename(aside, name);
        names.remove(aside);
        disk.syncDirectory();
        names.add(name);
        damaged.remove(name);
        known.put(name, id);
    }

    private String where(String name) {
        return name + " in " + disk;
    }

    @Override
    public void receive(GroupId group, SnapshotId id, long offset, Payload bytes)
            throws IOException {
        Fetched part = offset == 0 ? begin(group, id) : fetched.get(group);
        if (part == null || !part.id.equals(id) || part.bytes != offset) {
            throw new IOException(
                    "unexpected chunk at offset " + offset + " of snapshot " + id + ": received so far " + (part == null ? "nothing" : part.bytes + " bytes of " + part.id));
        }
        try {
            if (offset > 0) {
                room.checkAgain(part.file.name(), offset, bytes.size(), id.bytes() - offset);
            }
            part.out.write(bytes.toByteArray());
            part.bytes += bytes.size();
        } catch (IOException | RuntimeException e) {
            drop(group, part, e);
            throw e;
        }
    }

    @Override
    public @Nullable SnapshotMeta prove(GroupId group, SnapshotId id) throws IOException {
        Fetched part = fetched.get(group);
        if (part == null || !part.id.equals(id) || part.bytes < id.bytes()) {
            throw new IOException("the download of snapshot " + id + " is incomplete");
        }
        try {
            SnapshotReader proof = part.proof;
            if (proof == null) {
                proof = beginProof(group, part);
            }
            if (!proof.readOn(PROVEN_BYTES)) {
                return null;
            }
            SnapshotMeta meta = proof.finishAs(group, id);
            if (meta.byReference()) {
                throw new IOException(
                        "snapshot " + id + " holds no state, so only the replica that took it can use it");
            }
            publish(part.file.name(), group, id);
            fetched.remove(group);
            part.close();
            return meta;
        } catch (IOException | RuntimeException e) {
            drop(group, part, e);
            throw e;
        }
    }

    private SnapshotReader beginProof(GroupId group, Fetched part) throws IOException {
        String aside = SnapshotName.fetched(group);
        part.file.sync();
        InputStream readBack = buffered(disk.openToProve(aside));
        part.readBack = readBack;
        SnapshotReader proof = new SnapshotReader(readBack, where(aside));
        part.proof = proof;
        return proof;
    }

    private void drop(GroupId group, Fetched part, Exception why) throws IOException {
        fetched.remove(group);
        part.close();
        deleteQuietly(SnapshotName.fetched(group), why);
    }

    private Fetched begin(GroupId group, SnapshotId id) throws IOException {
        Fetched before = fetched.remove(group);
        if (before != null) {
            before.close();
        }
        String aside = SnapshotName.fetched(group);
        deleteIfThere(aside);
        room.checkFor(aside, id.bytes());
        Fetched begun = new Fetched(id, create(aside));
        fetched.put(group, begun);
        return begun;
    }

    @Override
    public void abandon(GroupId group) throws IOException {
        Fetched part = fetched.remove(group);
        if (part != null) {
            part.close();
            deleteIfThere(SnapshotName.fetched(group));
        }
    }

    @Override
    public InputStream open(GroupId group, SnapshotId id) throws IOException {
        return reading(nameOf(group, id));
    }

    @Override
    public Payload read(GroupId group, SnapshotId id, long offset, int maxBytes)
            throws IOException {
        try (Disk.File file = disk.openToRead(nameOf(group, id))) {
            int count = (int) Math.max(0, Math.min(maxBytes, id.bytes() - offset));
            byte[] bytes = new byte[count];
            int read = file.read(ByteBuffer.wrap(bytes), offset);
            return Payload.wrap(bytes, 0, read);
        }
    }

    private String nameOf(GroupId group, SnapshotId id) throws IOException {
        String name = SnapshotName.published(group, id.position());
        if (!list(group).contains(id)) {
            throw new FileNotFoundException(name + " in " + disk);
        }
        return name;
    }

    private InputStream reading(String name) throws IOException {
        return buffered(disk.openToRead(name));
    }

    private static InputStream buffered(Disk.File file) {
        return new BufferedInputStream(DiskStreams.reading(file), BUFFER_BYTES);
    }

    @Override
    public void delete(GroupId group, LogPosition position) throws IOException {
        String name = SnapshotName.published(group, position);
        known.remove(name);
        deleteIfThere(name);
    }

    private Disk.File create(String aside) throws IOException {
        checkOpen();
        names.add(aside);
        return disk.create(aside);
    }

    private void checkOpen() throws IOException {
        if (closed) {
            throw new IOException("the snapshot store in " + disk + " is closed");
        }
    }

    private void deleteIfThere(String name) throws IOException {
        checkOpen();
        // Unlist the file first. A temporary file may be listed although its creation failed.
        if (names.remove(name) && (SnapshotName.isPublished(name) || disk.list().contains(name))) {
            try {
                disk.delete(name);
            } catch (IOException e) {
                names.add(name);
                throw e;
            }
        }
    }

    private void deleteQuietly(String name, Throwable why) {
        try {
            deleteIfThere(name);
        } catch (IOException e) {
            why.addSuppressed(e); // the next open removes it
        }
    }

    @Override
    public void close() throws IOException {
        closed = true;
        for (Fetched part : fetched.values()) {
            part.close();
        }
    }
}
