package dev.lockstep.raft.storage.snapshot;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.DelegatingDisk;
import dev.lockstep.raft.storage.OpenFilesDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What is in the directory while snapshots are written, fetched, set aside, and fail to be. */
class SnapshotFilesTest {
    private static final GroupId OTHER = GroupId.of("other");
    private static final int STATE_BYTES = 3000;
    private static final int CHUNK = 700;

    private final CrashDisk disk = new CrashDisk();
    private final OpenFilesDisk opened = new OpenFilesDisk(disk);
    private final SnapshotFiles files = on(opened);

    SnapshotFilesTest() throws IOException {}

    private static SnapshotFiles on(Disk disk) throws IOException {
        return new SnapshotFiles(
                disk, new SnapshotSpaceGuard(disk, Samples.SMALL_SEGMENT, () -> false));
    }

    private static SnapshotMeta meta(LogPosition position) {
        return new SnapshotMeta(position, 0, Samples.founding(true).initial(), Long.MAX_VALUE);
    }

    private static SnapshotId write(SnapshotFiles files, GroupId group, LogPosition position)
            throws IOException {
        byte[] state = new byte[STATE_BYTES];
        new Random(position.index()).nextBytes(state);
        return files.write(
                group,
                meta(position),
                out -> out.section(SnapshotSection.APPLICATION).write(state));
    }

    /** A snapshot that another host has. */
    private static final class Source {
        final SnapshotFiles files = on(new CrashDisk());
        final SnapshotId id;

        Source(long index) throws IOException {
            id = write(files, GROUP, new LogPosition(1, index));
        }

        Payload part(long offset) throws IOException {
            return files.read(GROUP, id, offset, CHUNK);
        }
    }

    /** Fetches from one offset on until another; what it stands for if that is the end. */
    private @Nullable SnapshotMeta fetch(Source source, long from, long until) throws IOException {
        for (long at = from; at < until; at += CHUNK) {
            files.receive(GROUP, source.id, at, source.part(at));
        }
        return until < source.id.bytes() ? null : Samples.proven(files, GROUP, source.id);
    }

    @Test
    void openSnapshotBuffersLittleSoThatEveryGroupCanHaveABackupOpen() throws IOException {
        SnapshotId id =
                files.write(
                        GROUP,
                        meta(new LogPosition(1, 1)),
                        out -> out.section(SnapshotSection.APPLICATION).write(new byte[100_000]));
        try (InputStream in = files.open(GROUP, id)) {
            assertThat(in.read()).isNotNegative();
            assertThat(in.available()).isLessThan(4096);
        }
    }

    @Test
    void chunkIsAtMostTheRequestedSizeAndTheLastHoldsTheRemainder() throws IOException {
        Source source = new Source(9);
        long size = source.id.bytes();
        assertThat(source.part(0).size()).isEqualTo(CHUNK);
        assertThat(source.part(size - 5).size()).isEqualTo(5);
        assertThat(source.part(size).size()).isZero();
        assertThat(source.part(size + 1).size()).isZero();
        assertThat(source.files.read(GROUP, source.id, 0, 1 << 20).size()).isEqualTo((int) size);
    }

    @Test
    void fetchedSnapshotIsDurableAfterItsLastChunkAndNoFileStaysOpen() throws IOException {
        Source source = new Source(9);
        long last = (source.id.bytes() - 1) / CHUNK * CHUNK;
        assertThat(fetch(source, 0, last)).as("not whole yet").isNull();
        assertThat(files.list(GROUP)).isEmpty();
        assertThat(fetch(source, last, source.id.bytes())).isEqualTo(meta(source.id.position()));
        assertThat(opened.openFiles()).isEmpty();
        CrashDisk crashed = disk.afterCrash(CrashDisk.Survival.nothing());
        assertThat(on(crashed).list(GROUP)).containsExactly(source.id);
        assertThat(on(crashed).recover(GROUP, source.id.position()))
                .isEqualTo(meta(source.id.position()));
        assertThatThrownBy(() -> fetch(source, last, last + 1))
                .as("it is done")
                .hasMessageContaining("received so far nothing");
    }

    @Test
    void restartedOrDifferentFetchDiscardsThePreviousFetch() throws IOException {
        Source older = new Source(9);
        Source newer = new Source(10);
        fetch(older, 0, 2 * CHUNK);
        fetch(older, 0, CHUNK);
        assertThat(opened.openFiles()).containsExactly(SnapshotName.fetched(GROUP));
        assertThatThrownBy(() -> fetch(older, 2 * CHUNK, 3 * CHUNK))
                .hasMessageContaining("received so far 700 bytes of " + older.id);
        fetch(newer, 0, newer.id.bytes());
        assertThat(files.list(GROUP)).containsExactly(newer.id);
        assertThat(opened.openFiles()).isEmpty();
    }

    @Test
    void partialFetchIsReplacedByTheNextAndRemovedOnOpen() throws IOException {
        byte[] longer = new byte[50_000];
        disk.put(SnapshotName.fetched(GROUP), longer).put(SnapshotName.taken(GROUP), longer);
        SnapshotFiles next = on(disk);
        Source source = new Source(9);
        for (long at = 0; at < source.id.bytes(); at += CHUNK) {
            next.receive(GROUP, source.id, at, source.part(at));
        }
        SnapshotMeta unusedMeta = Samples.proven(next, GROUP, source.id);
        SnapshotId taken = write(next, GROUP, new LogPosition(1, 11));
        assertThat(next.list(GROUP)).containsExactly(source.id, taken);

        disk.put(SnapshotName.fetched(GROUP), longer).put(SnapshotName.taken(GROUP), longer);
        try (LogStore store = Samples.open(disk, 1)) {
            assertThat(disk.list()).noneMatch(SnapshotName::isTemporary);
            assertThat(store.snapshots().list(GROUP)).containsExactly(source.id, taken);
        }
    }

    @Test
    void aFetchThatFailsLeavesNoFileAndNoneOpen() throws IOException {
        Source source = new Source(9);
        fetch(source, 0, CHUNK);
        opened.refuse(OpenFilesDisk.Change.WRITE, new IOException("no"));
        assertThatThrownBy(() -> fetch(source, CHUNK, 2 * CHUNK)).hasMessage("no");
        assertThat(disk.list()).isEmpty();
        assertThat(opened.openFiles()).isEmpty();
        opened.refused().clear();
        assertThatThrownBy(() -> fetch(source, CHUNK, 2 * CHUNK))
                .hasMessageContaining("received so far nothing");
    }

    @Test
    void partialFetchOfAnUnneededSnapshotIsDeleted() throws IOException {
        Source source = new Source(9);
        fetch(source, 0, 2 * CHUNK);
        files.abandon(GROUP);
        files.abandon(GROUP); // there is none
        assertThat(disk.list()).isEmpty();
        assertThat(opened.openFiles()).isEmpty();
        fetch(source, 0, source.id.bytes());
        files.abandon(GROUP);
        assertThat(files.list(GROUP)).as("it is whole").containsExactly(source.id);
    }

    @Test
    void closingCancelsAFetchThatIsUnderWay() throws IOException {
        fetch(new Source(9), 0, CHUNK);
        assertThat(opened.openFiles()).isNotEmpty();
        files.close();
        assertThat(opened.openFiles()).isEmpty();
    }

    @Test
    void aStateThatCannotBeWrittenLeavesNothingAndBothFailuresAreReported() {
        IOException no = new IOException("the state machine failed");
        SnapshotStore.Content failing =
                out -> {
                    throw no;
                };
        SnapshotMeta meta = meta(new LogPosition(1, 5));
        assertThatThrownBy(() -> files.write(GROUP, meta, failing))
                .isSameAs(no)
                .hasNoSuppressedExceptions();
        assertThat(disk.list()).isEmpty();
        IOException undeletable = new IOException("it can't be deleted");
        opened.refuse(OpenFilesDisk.Change.DELETE, undeletable);
        assertThatThrownBy(() -> files.write(GROUP, meta, failing))
                .isSameAs(no)
                .hasSuppressedException(undeletable);
        assertThat(opened.openFiles()).isEmpty();
    }

    /** A term that is later at an index before: of a log that was replaced by another. */
    @Test
    void aGroupsSnapshotsAreListedByIndexWithoutThoseOfOthers() throws IOException {
        SnapshotId late = write(files, GROUP, new LogPosition(1, 30));
        SnapshotId early = write(files, GROUP, new LogPosition(2, 7));
        SnapshotId unused = write(files, OTHER, new LogPosition(1, 9));
        assertThat(on(disk).list(GROUP)).containsExactly(early, late);
        assertThat(files.list(GROUP)).containsExactly(early, late);
    }

    /** The log's own syncs would queue up behind all of it. */
    @Test
    void unsyncedBytesOfALargeSnapshotAreBounded() throws IOException {
        AtomicLong most = new AtomicLong();
        Disk watching = new Watching(disk, most);
        byte[] part = new byte[1 << 20];
        SnapshotFiles taking = on(watching);
        SnapshotId id =
                taking.write(
                        GROUP,
                        meta(new LogPosition(1, 9)),
                        out -> {
                            OutputStream state = out.section(SnapshotSection.APPLICATION);
                            for (int i = 0; i < 9; i++) {
                                state.write(part);
                            }
                        });
        assertThat(most.get()).isBetween(4L << 20, 5L << 20);
        most.set(0);
        SnapshotFiles fetching = on(new Watching(new CrashDisk(), most));
        for (long at = 0; at < id.bytes(); at += part.length) {
            fetching.receive(GROUP, id, at, taking.read(GROUP, id, at, part.length));
        }
        assertThat(fetching.list(GROUP)).isEmpty();
        int pieces = 1;
        while (fetching.prove(GROUP, id) == null) {
            pieces++;
        }
        assertThat(pieces).as("others have their turn in between").isGreaterThan(9);
        assertThat(fetching.list(GROUP)).containsExactly(id);
        assertThat(most.get()).isBetween(4L << 20, 5L << 20);
    }

    /** Knows the most bytes that were ever written to a file and not synced. */
    private record Watching(Disk disk, AtomicLong most) implements DelegatingDisk {
        @Override
        public Disk.File create(String name) throws IOException {
            return new WatchedFile(disk.create(name), new AtomicLong(), most);
        }
    }

    private record WatchedFile(Disk.File file, AtomicLong unsynced, AtomicLong most)
            implements DelegatingDisk.File {
        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            long bytes = unsynced.addAndGet(source.remaining());
            most.accumulateAndGet(bytes, Math::max);
            file.write(source, position);
        }

        @Override
        public void sync() throws IOException {
            unsynced.set(0);
            file.sync();
        }
    }

    /** With ten thousand of them a listing takes as long as all else that opening one does. */
    @Test
    void theDirectoryIsListedOnceHoweverManyGroupsHaveSnapshots() throws IOException {
        int[] listings = {0};
        DelegatingDisk counting =
                new DelegatingDisk() {
                    @Override
                    public Disk disk() {
                        return disk;
                    }

                    @Override
                    public List<String> list() {
                        listings[0]++;
                        return disk.list();
                    }
                };
        SnapshotFiles many = on(counting);
        for (int i = 0; i < 20; i++) {
            GroupId group = GroupId.of("g" + i);
            SnapshotId older = write(many, group, new LogPosition(1, 7));
            SnapshotId id = write(many, group, new LogPosition(1, 8));
            assertThat(many.recover(group, new LogPosition(1, 8))).isEqualTo(meta(id.position()));
            many.open(group, id).close();
            assertThat(many.read(group, id, 0, 10).size()).isEqualTo(10);
            many.delete(group, older.position());
            assertThat(many.list(group)).containsExactly(id);
        }
        assertThat(listings[0]).isEqualTo(1);
    }

    @Test
    void failedFileCreationDoesNotBlockTheNextSnapshot() throws IOException {
        opened.refuse(OpenFilesDisk.Change.CREATE, new IOException("too many open files"));
        assertThatThrownBy(() -> write(files, GROUP, new LogPosition(1, 5)))
                .hasMessage("too many open files")
                .hasNoSuppressedExceptions();
        opened.refused().clear();
        SnapshotId id = write(files, GROUP, new LogPosition(1, 5));
        assertThat(files.list(GROUP)).containsExactly(id);
    }

    @Test
    void quarantinedSnapshotIsRenamedDurably() throws IOException {
        SnapshotId id = write(files, GROUP, new LogPosition(1, 30));
        SnapshotId other = write(files, OTHER, new LogPosition(1, 31));
        String name = SnapshotName.published(GROUP, id.position());
        byte[] bytes = disk.bytes(name);
        files.setAside(GROUP);
        files.setAside(GROUP, id.position()); // it isn't there any more
        CrashDisk crashed = disk.afterCrash(CrashDisk.Survival.nothing());
        assertThat(crashed.list())
                .containsExactlyInAnyOrder(
                        FileNames.QUARANTINE_PREFIX + name,
                        SnapshotName.published(OTHER, other.position()));
        assertThat(crashed.bytes(FileNames.QUARANTINE_PREFIX + name)).isEqualTo(bytes);
        assertThat(files.list(GROUP)).isEmpty();
    }

    @Test
    void snapshotBeforeTheLogBaseIsRejectedAndTheMissingOneIsNamed() throws IOException {
        SnapshotId id = write(files, GROUP, new LogPosition(1, 30));
        assertThat(files.recover(GROUP, new LogPosition(1, 29))).isEqualTo(meta(id.position()));
        assertThat(files.recover(GROUP, id.position())).isEqualTo(meta(id.position()));
        assertThatThrownBy(() -> files.recover(GROUP, new LogPosition(1, 31)))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("it is missing, and the log starts after it")
                .hasMessageContaining("31");
        assertThat(files.recover(OTHER, LogPosition.ZERO)).as("nor needed").isNull();
    }

    /** A read that fails says nothing of the next one; seed 1845 of 678824c halted for it. */
    @Test
    void snapshotIsAvailableOnceReadableAgain() throws IOException {
        SnapshotId id = write(files, GROUP, new LogPosition(1, 30));
        String name = SnapshotName.published(GROUP, id.position());
        byte[] bytes = disk.bytes(name);
        disk.remove(name);
        assertThatThrownBy(() -> files.recover(GROUP, id.position()))
                .isInstanceOf(IOException.class);
        assertThat(files.list(GROUP)).isEmpty();
        disk.put(name, bytes);
        assertThat(files.recover(GROUP, id.position())).isEqualTo(meta(id.position()));
        assertThat(files.list(GROUP)).containsExactly(id);
    }

    @Test
    void snapshotOfAnotherGroupOrPositionIsRefusedWithItsIdentity() throws IOException {
        SnapshotId id = write(files, GROUP, new LogPosition(1, 30));
        byte[] bytes = disk.bytes(SnapshotName.published(GROUP, id.position()));
        disk.remove(SnapshotName.published(GROUP, id.position()));
        disk.put(SnapshotName.published(GROUP, new LogPosition(1, 31)), bytes);
        disk.put(SnapshotName.published(OTHER, id.position()), bytes);
        assertThatThrownBy(() -> on(disk).recover(GROUP, new LogPosition(1, 31)))
                .hasMessageContaining("it belongs to group '" + GROUP + "' at ")
                .hasMessageContaining("30");
        SnapshotFiles others = on(disk);
        assertThatThrownBy(() -> others.recover(OTHER, id.position()))
                .hasMessageContaining("it belongs to group '" + GROUP + "'");
        assertThat(others.list(OTHER)).as("it isn't offered to anybody").isEmpty();
    }
}
