package dev.lockstep.raft.storage.segment;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.entries;
import static dev.lockstep.raft.storage.Samples.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.DelegatingDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The files of segments that aren't needed any more become segments again. */
public class RecyclingTest {
    private static final long TERM = 1;

    private final CrashDisk disk = new CrashDisk();

    private static LogStore open(CrashDisk disk, long seed) throws IOException {
        LogStore store = Samples.open(disk, seed);
        if (store.replica(GROUP).hardState().term() == 0) {
            store.append(new ReplicaWrite(GROUP, null, new HardState(TERM, null), 0, List.of()));
        }
        return store;
    }

    private static void append(LogStore store, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            store.append(entries(GROUP, entry(TERM, store.replica(GROUP).lastIndex() + 1, 700)));
            store.sync();
        }
    }

    /** Drops the whole log, so that all segments before the present one are freed. */
    private static void compact(LogStore store) throws IOException {
        LogPosition last = new LogPosition(TERM, store.replica(GROUP).lastIndex());
        Samples.snapshot(store, GROUP, last);
        store.append(new ReplicaWrite(GROUP, null, null, 0, last, List.of()));
        store.sync();
    }

    private static List<String> spares(CrashDisk disk) {
        return disk.list().stream().filter(name -> name.endsWith(".spare")).toList();
    }

    /** How many blocks of segments were written in an earlier use of the file. */
    public static int oldBlocks(CrashDisk disk) {
        int old = 0;
        for (String name : disk.list()) {
            if (FileNames.isSegment(name)) {
                Blocks blocks = new Blocks(ByteBuffer.wrap(disk.bytes(name)));
                for (int i = 1; i < blocks.count(); i++) {
                    long generation = blocks.generation(i);
                    old += generation != 0 && generation != blocks.generation(0) ? 1 : 0;
                }
            }
        }
        return old;
    }

    @Test
    void recycledFileNeverExposesItsOldRecords() throws IOException {
        int recycled = 0;
        for (int seed = 1; seed <= 50; seed++) {
            Random random = new Random(seed);
            LogStore store = open(disk, seed);
            long base = store.replica(GROUP).base().index();
            long last = store.replica(GROUP).lastIndex();
            for (long index = base + 1; index <= last; index++) {
                Entry found = store.read(GROUP, index, 1).get(0);
                assertThat(found).isEqualTo(entry(TERM, index, 700));
            }
            for (int round = random.nextInt(4); round >= 0; round--) {
                append(store, random.nextInt(60));
                compact(store);
                // All batches are alike, so the old ones stand just where the next would be.
                append(store, random.nextInt(20));
            }
            long lastWritten = store.replica(GROUP).lastIndex();
            store.close();
            recycled += oldBlocks(disk);
            try (LogStore again = Samples.open(disk, 1_000 + seed)) {
                assertThat(again.replica(GROUP).lastIndex()).isEqualTo(lastWritten);
            }
        }
        assertThat(recycled).isGreaterThan(1_000);
    }

    @Test
    @Tag("slow")
    void corruptHeaderIsHarmlessInUsedAndUnusedSegments() throws IOException {
        int unused = 0;
        for (int seed = 1; seed <= 30; seed++) {
            Random random = new Random(seed);
            LogStore store = open(disk, seed);
            append(store, random.nextInt(60));
            compact(store);
            append(store, random.nextInt(60));
            RecoveredReplica whole = store.replica(GROUP);
            store.close();
            for (String name : disk.list().stream().filter(FileNames::isSegment).toList()) {
                if (name.equals(lastUsed()) && isFull(disk.bytes(name))) {
                    continue; // it may have been longer, for all that is known
                }
                unused += !isUsed(disk.bytes(name)) && oldBlocks(disk) > 0 ? 1 : 0;
                CrashDisk damaged = disk.copy();
                damaged.flip(name, 3);
                try (LogStore opened = Samples.open(damaged, 99)) {
                    assertThat(opened.replica(GROUP))
                            .as("seed %d, %s", seed, name)
                            .isEqualTo(whole);
                    append(opened, 60); // and goes on there
                }
                try (LogStore again = Samples.open(damaged, 100)) {
                    long last = again.replica(GROUP).lastIndex();
                    assertThat(last).isEqualTo(whole.lastIndex() + 60);
                }
            }
        }
        assertThat(unused).as("with what an earlier use left").isGreaterThan(20);
    }

    /**
     * Simulated seed 456: a disk put a block of 4 KiB, most of it zeros, over a segment's first.
     */
    @Test
    void overwrittenHeaderAndFirstBatchAreNotMistakenForATornWrite() throws IOException {
        LogStore store = open(disk, 1);
        append(store, 20);
        store.close();
        String last = lastUsed();
        disk.flip(last, 3);
        try (Disk.File file = disk.open(last)) {
            file.write(ByteBuffer.allocate(7 * Blocks.BYTES), Blocks.BYTES);
            file.sync();
        }
        try (LogStore opened = Samples.open(disk, 99)) {
            assertThat(opened.replica(GROUP).beganAnew()).isNotNull();
        }
    }

    private String lastUsed() {
        String last = "";
        for (String name : disk.list().stream().filter(FileNames::isSegment).sorted().toList()) {
            last = isUsed(disk.bytes(name)) ? name : last;
        }
        return last;
    }

    private static boolean isUsed(byte[] segment) {
        Blocks blocks = new Blocks(ByteBuffer.wrap(segment));
        return blocks.generation(1) == blocks.generation(0);
    }

    private static boolean isFull(byte[] segment) {
        Blocks blocks = new Blocks(ByteBuffer.wrap(segment));
        return blocks.generation(blocks.count() - 1) == blocks.generation(0);
    }

    @Test
    void spareFilesAreBoundedAndUsedBeforeANewFileIsCreated() throws IOException {
        LogStore store = open(disk, 1);
        append(store, 200);
        compact(store);
        assertThat(spares(disk)).hasSize(SpareFiles.MAX_COUNT);
        int files = disk.list().size();
        append(store, 40);
        assertThat(spares(disk)).hasSizeLessThan(SpareFiles.MAX_COUNT);
        assertThat(disk.list()).as("no file was made").hasSize(files);
        compact(store);
        store.close();
        try (LogStore again = open(disk, 2)) {
            assertThat(spares(disk)).as("found again").isNotEmpty();
            append(again, 40);
            assertThat(disk.list()).hasSize(files);
        }
    }

    @Test
    void filesOfAnotherSizeAreNotKept() throws IOException {
        LogStore store = open(disk, 1);
        append(store, 30);
        long next = store.replica(GROUP).lastIndex() + 1;
        store.append(entries(GROUP, entry(TERM, next, 3 * Samples.SMALL_SEGMENT)));
        store.sync();
        append(store, 60);
        compact(store);
        assertThat(spares(disk))
                .isNotEmpty()
                .allMatch(name -> disk.bytes(name).length == Samples.SMALL_SEGMENT);
        store.close();
        disk.put(SpareFiles.name(99), new byte[2 * Samples.SMALL_SEGMENT]);
        try (LogStore again = open(disk, 2)) {
            assertThat(again.replica(GROUP).lastIndex()).isPositive();
            assertThat(spares(disk)).doesNotContain(SpareFiles.name(99));
        }
    }

    /**
     * As of sectors that a copy of the disk has other bytes for, and of a file that lost its end.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void corruptionOfAFreedSegmentDoesNotAffectALaterSegment(boolean isShortened)
            throws IOException {
        LogStore store = open(disk, 1);
        append(store, 20);
        store.close();
        byte[] bytes = disk.bytes(FileNames.segment(1));
        Arrays.fill(bytes, 16 * Blocks.BYTES, 24 * Blocks.BYTES, (byte) 0xff);
        int left = isShortened ? 20 * Blocks.BYTES : bytes.length;
        disk.put(FileNames.segment(1), Arrays.copyOf(bytes, left));

        LogStore again = open(disk, 2);
        assertThat(again.replica(GROUP).damaged()).as("entries are lost").isNotEmpty();
        compact(again);
        long last = again.replica(GROUP).lastIndex();
        for (int i = 1; i <= 80; i++) { // of one block each: the log ends before any block once
            again.append(entries(GROUP, entry(TERM, last + i, 10)));
            again.sync();
            try (LogStore copy = Samples.open(disk.copy(), 3)) {
                assertThat(copy.replica(GROUP).beganAnew()).as("after %d", i).isNull();
                assertThat(copy.replica(GROUP).lastIndex()).isEqualTo(last + i);
            }
        }
        again.close();
    }

    @Test
    void fileWithCorruptionInUnusedSpaceIsNotRecycled() throws IOException {
        LogStore store = open(disk, 1);
        append(store, 5);
        // Only the next segment has space for this entry.
        store.append(entries(GROUP, entry(TERM, 6, 12_000)));
        store.sync();
        store.close();
        int unwritten = Samples.SMALL_SEGMENT - Blocks.BYTES;
        disk.flip(FileNames.segment(1), unwritten + 1); // the first byte alone would be a mark
        LogStore again = open(disk, 2);
        assertThat(again.replica(GROUP).damaged()).as("it costs nothing").isEmpty();
        compact(again);
        assertThat(disk.list()).doesNotContain(FileNames.segment(1), SpareFiles.name(1));
        again.close();
    }

    @Test
    void fileWithAReadErrorIsNotRecycled() throws IOException {
        LogStore store = open(disk, 1);
        append(store, 40);
        disk.flip(FileNames.segment(1), 8 * Blocks.BYTES + 100);
        assertThat(store.read(GROUP, 1, 10_000)).as("up to the damage").hasSizeLessThan(10);
        compact(store);
        assertThat(spares(disk)).doesNotContain(SpareFiles.name(1)).contains(SpareFiles.name(2));
        store.close();
    }

    @Test
    void fileIsNotRecycledWhileBeingRead() throws IOException {
        LogStore store = open(disk, 1);
        append(store, 100);
        disk.duringNextRead(
                () -> {
                    compact(store);
                    append(store, 300);
                    compact(store);
                });
        assertThat(store.read(GROUP, 1, 1)).containsExactly(entry(TERM, 1, 700));
        assertThat(disk.list()).doesNotContain(FileNames.segment(1), SpareFiles.name(1));
        store.close();
    }

    private record WithoutSpare(Disk disk, String spare) implements DelegatingDisk {
        @Override
        public Disk.File open(String name) throws IOException {
            if (name.equals(spare)) {
                throw new IOException("Input/output error");
            }
            return disk.open(name);
        }
    }

    @Test
    void unopenableSpareFileDoesNotPreventStartup() throws IOException {
        try (LogStore store = open(disk, 1)) {
            append(store, 60);
            compact(store);
            append(store, 1);
        }
        assertThat(spares(disk)).isNotEmpty();
        String bad = spares(disk).get(0);
        try (LogStore store = Samples.open(new WithoutSpare(disk, bad), 2)) {
            append(store, 60);
            assertThat(spares(disk)).contains(bad);
        }
    }
}
