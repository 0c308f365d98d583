package dev.lockstep.raft.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.DelegatingDisk;
import dev.lockstep.raft.storage.OpenFilesDisk;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Segments are made ahead, whole, and without taking room that isn't there. */
class SegmentFactoryTest {
    private static final int BLOCKS = 40;
    private static final SegmentSizes SIZES = new SegmentSizes(BLOCKS, BLOCKS);
    private static final int MEGABYTE_BLOCKS = (1 << 20) / Blocks.BYTES;

    private final CrashDisk disk = new CrashDisk();
    private final OpenFilesDisk opened = new OpenFilesDisk(disk);
    private final SegmentFactory maker = new SegmentFactory(opened, new UUID(1, 2));
    private final SpareFiles spares = new SpareFiles(opened, SIZES);
    private final Deque<Runnable> work = new ArrayDeque<>();
    private final SegmentPreallocator supply =
            new SegmentPreallocator(maker, spares, SIZES, new Random(1), work::add);

    /** Tells how much room it has. */
    private record Sized(CrashDisk disk, long usableBytes) implements DelegatingDisk {}

    private void work() {
        while (!work.isEmpty()) {
            work.remove().run();
        }
    }

    @Test
    void newSegmentHasAHeaderAndZerosToItsExactSizeAndIsSyncedIncrementally() throws IOException {
        int blocks = 8 * MEGABYTE_BLOCKS + MEGABYTE_BLOCKS / 2 + 1;
        Segment made = maker.create(7, 99, blocks, null);
        byte[] bytes = disk.afterCrash(CrashDisk.Survival.nothing()).bytes(FileNames.segment(7));
        assertThat(bytes).hasSize(blocks * Blocks.BYTES);
        byte[] rest = Arrays.copyOfRange(bytes, Blocks.BYTES, bytes.length);
        assertThat(Arrays.equals(rest, new byte[rest.length])).as("zeros").isTrue();
        assertThat(made.generation()).isEqualTo(99);
        assertThat(disk.syncs()).as("one for each 4 MiB, and the end").isEqualTo(3);
        made.file().close();
        assertThat(opened.openFiles()).isEmpty();
    }

    @Test
    void largeSegmentsAreDeletedInTheBackgroundOrAtTheNextOpen() throws IOException {
        int blocks = SpareFiles.MIN_DEFERRED_BYTES / Blocks.BYTES;
        supply.free(maker.create(1, 9, blocks, null), true);
        assertThat(disk.afterCrash(CrashDisk.Survival.nothing()).list())
                .containsExactly(SpareFiles.name(1));
        assertThat(supply.spares()).isOne();
        work();
        assertThat(disk.list()).isEmpty();
        assertThat(supply.spares()).isZero();

        supply.free(maker.create(2, 9, blocks, null), true);
        supply.close();
        work();
        assertThat(disk.list()).containsExactly(SpareFiles.name(2));
        new SpareFiles(disk, SIZES).recover();
        assertThat(disk.list()).isEmpty();
    }

    @Test
    void aSegmentThatDoesNotFitIsRefusedBeforeAnythingIsWritten() throws IOException {
        long bytes = (long) BLOCKS * Blocks.BYTES;
        SegmentFactory tight = new SegmentFactory(new Sized(disk, bytes - 1), new UUID(1, 2));
        assertThatThrownBy(() -> tight.create(1, 9, BLOCKS, null))
                .isInstanceOf(DiskFullException.class)
                .hasMessageContaining("needs " + bytes + " bytes, but the disk has " + (bytes - 1));
        assertThat(disk.operations()).isZero();
        assertThat(tight.hasSpaceFor(BLOCKS)).isFalse();
        SegmentFactory exact = new SegmentFactory(new Sized(disk, bytes), new UUID(1, 2));
        assertThat(exact.hasSpaceFor(BLOCKS)).isTrue();
        assertThat(exact.create(1, 9, BLOCKS, null).blocks()).isEqualTo(BLOCKS);
        disk.put(SpareFiles.name(5), new byte[(int) bytes]);
        assertThat(tight.create(2, 9, BLOCKS, SpareFiles.name(5)).blocks())
                .as("a spare file has its room")
                .isEqualTo(BLOCKS);
    }

    @Test
    void leftoverOfAnUnfinishedSegmentIsDeletedBeforeTheNextIsCreated() throws IOException {
        DiskFullException undeletable = new DiskFullException("no room to delete");
        opened.refuse(OpenFilesDisk.Change.WRITE, new DiskFullException("no room to write"));
        opened.refuse(OpenFilesDisk.Change.DELETE, undeletable);
        assertThatThrownBy(() -> maker.create(1, 9, BLOCKS, null))
                .hasMessage("no room to write")
                .hasSuppressedException(undeletable);
        assertThat(disk.list()).containsExactly(SegmentFactory.TEMP_NAME);
        opened.refused().clear();
        assertThat(maker.create(1, 9, BLOCKS, null).blocks()).isEqualTo(BLOCKS);
        assertThat(disk.list()).containsExactly(FileNames.segment(1));
        assertThat(maker.create(2, 9, BLOCKS, null).blocks()).as("once").isEqualTo(BLOCKS);
    }

    @Test
    void nextSegmentExistsOnceRequested() throws IOException {
        assertThat(supply.hasNext()).isFalse();
        supply.awaitNext(); // nobody has asked for one
        supply.prepare(1);
        assertThat(supply.hasNext()).isTrue();
        supply.prepare(2); // as long as it isn't taken
        work();
        Segment first = supply.take(1, BLOCKS);
        assertThat(first.sequence()).isEqualTo(1);
        assertThat(supply.hasNext()).isFalse();
        assertThat(opened.openFiles()).containsExactly(FileNames.segment(1));
    }

    @Test
    void undersizedSegmentIsReplacedAndClosed() throws IOException {
        supply.prepare(1);
        work();
        Segment larger = supply.take(1, BLOCKS + 1);
        assertThat(larger.blocks()).isEqualTo(BLOCKS + 1);
        assertThat(supply.hasNext()).isFalse();
        assertThat(opened.openFiles()).as("the larger one").containsExactly(FileNames.segment(1));
        assertThat(disk.bytes(FileNames.segment(1))).hasSize((BLOCKS + 1) * Blocks.BYTES);
    }

    private Segment taken(long sequence) throws IOException {
        supply.prepare(sequence);
        work();
        return supply.take(sequence, BLOCKS);
    }

    @Test
    void spareFileBecomesTheNextRegularSegmentButNeverALargerOne() throws IOException {
        Segment first = taken(1);
        first.file().close();
        supply.free(first, true);
        assertThat(supply.spares()).isEqualTo(1);
        assertThat(supply.take(2, BLOCKS + 1).blocks()).isEqualTo(BLOCKS + 1);
        assertThat(supply.spares()).isEqualTo(1);
        assertThat(supply.take(3, BLOCKS).blocks()).isEqualTo(BLOCKS);
        assertThat(supply.spares()).isZero();
        assertThat(disk.list()).containsExactly(FileNames.segment(2), FileNames.segment(3));
    }

    @Test
    void spareFileIsRetriedAfterTheDirectoryRanOutOfSpace() throws IOException {
        Segment first = taken(1);
        supply.free(first, true);
        opened.refuse(OpenFilesDisk.Change.RENAME, new DiskFullException("no room to rename"));
        assertThatThrownBy(() -> supply.take(2, BLOCKS)).hasMessage("no room to rename");
        assertThat(supply.full()).hasMessage("no room to rename");
        assertThat(supply.spares()).as("given back").isEqualTo(1);

        supply.prepare(2);
        work();
        assertThat(supply.full()).isNotNull();
        supply.retryIfFull();
        assertThat(supply.hasNext()).as("tried again").isTrue();
        work();
        assertThat(supply.full()).as("in vain").isNotNull();
        opened.refused().clear();
        supply.retryIfFull();
        assertThat(supply.full()).as("not known to be there yet").isNotNull();
        work();
        supply.retryIfFull();
        assertThat(supply.full()).isNull();
        assertThat(supply.take(2, BLOCKS).sequence()).isEqualTo(2);
        assertThat(disk.list()).as("of the spare file").containsExactly(FileNames.segment(2));
    }

    @Test
    void writerCreatesTheSegmentIfNoThreadCanBeStarted() throws IOException {
        SegmentPreallocator alone =
                new SegmentPreallocator(
                        maker,
                        spares,
                        SIZES,
                        new Random(1),
                        refused -> {
                            throw new OutOfMemoryError("unable to create native thread");
                        });
        Segment first = taken(1);
        supply.free(first, true);
        alone.prepare(2);
        assertThat(alone.full()).isNull();
        assertThat(alone.hasNext()).as("no entry may stand in the reserve before it is").isTrue();
        alone.awaitNext();
        assertThat(disk.list()).as("of the spare file").containsExactly(FileNames.segment(2));
        assertThat(alone.take(2, BLOCKS).sequence()).isEqualTo(2);
    }

    /** As where its disk didn't read it any more, and a copy has other bytes for that. */
    @Test
    void corruptFirstPageOfASpareFileDoesNotCorruptTheNextSegment() throws IOException {
        Segment first = taken(1);
        supply.free(first, true);
        try (Disk.File spare = disk.open(SpareFiles.name(1))) {
            byte[] unread = new byte[8 * Blocks.BYTES];
            Arrays.fill(unread, (byte) 255);
            spare.write(ByteBuffer.wrap(unread), 0);
        }
        Segment next = supply.take(2, BLOCKS);
        assertThat(new SegmentReader(next, Runnable::run).isBlank()).isTrue();
    }

    /** A second sync of the same one would say nothing of what the first failed to write. */
    @Test
    void aSpareFileThatFailedIsNotReused() throws IOException {
        Segment first = taken(1);
        Segment second = taken(2);
        supply.free(first, true);
        supply.free(second, true);
        disk.failAt(disk.operations() + 2);
        supply.prepare(3);
        work();
        assertThat(disk.list()).containsExactly(SpareFiles.name(2));
        assertThat(supply.take(3, BLOCKS).sequence()).isEqualTo(3);
        assertThat(disk.list()).as("of the other one").containsExactly(FileNames.segment(3));
    }

    @Test
    void aLargerSegmentIsOnlyRetriedWhereItSeemsToFit() throws IOException {
        List<Long> usable = new ArrayList<>(List.of((BLOCKS + 5L) * Blocks.BYTES));
        record Changing(CrashDisk disk, List<Long> usable) implements DelegatingDisk {
            @Override
            public long usableBytes() throws IOException {
                if (usable.get(0) < 0) {
                    throw new IOException("Too many open files");
                }
                return usable.get(0);
            }
        }
        SegmentFactory tight = new SegmentFactory(new Changing(disk, usable), new UUID(1, 2));
        SegmentPreallocator tightSupply =
                new SegmentPreallocator(tight, spares, SIZES, new Random(1), Runnable::run);
        tightSupply.prepare(1);
        assertThatThrownBy(() -> tightSupply.take(1, BLOCKS + 6))
                .isInstanceOf(DiskFullException.class);
        tightSupply.retryIfFull();
        assertThat(tightSupply.full()).as("the ordinary one that is there won't do").isNotNull();
        usable.set(0, -1L);
        tightSupply.retryIfFull();
        assertThat(tightSupply.full()).as("nobody knows what room there is").isNotNull();
        usable.set(0, (BLOCKS + 6L) * Blocks.BYTES);
        tightSupply.retryIfFull();
        assertThat(tightSupply.full()).isNull();
        assertThat(tightSupply.take(1, BLOCKS + 6).blocks()).isEqualTo(BLOCKS + 6);
    }

    @Test
    void anOrdinarySegmentIsRetriedWithoutAskingForTheSpaceOfALargerOne() throws IOException {
        SegmentFactory tight = new SegmentFactory(new Sized(disk, 0), new UUID(1, 2));
        SegmentPreallocator tightSupply =
                new SegmentPreallocator(tight, spares, SIZES, new Random(1), Runnable::run);
        assertThatThrownBy(() -> tightSupply.take(1, BLOCKS)).isInstanceOf(DiskFullException.class);
        assertThat(tightSupply.full()).isNotNull();
        tightSupply.retryIfFull();
        assertThat(tightSupply.full()).as("it is made when it is asked for").isNull();
    }

    @Test
    void closeWaitsForTheSegmentBeingCreatedAndClosesIt() throws IOException {
        supply.prepare(1);
        work();
        assertThat(opened.openFiles()).containsExactly(FileNames.segment(1));
        supply.close();
        assertThat(opened.openFiles()).isEmpty();
        supply.close();
    }
}
