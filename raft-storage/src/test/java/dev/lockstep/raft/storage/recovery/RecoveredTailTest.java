package dev.lockstep.raft.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.DelegatingDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.UnreadableDisk;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** What an opened log says that it holds is on the disk, not only in the system's memory. */
class RecoveredTailTest {
    private static final int FIRST_TORN = 3;

    @Test
    void unsyncedBatchOfAKilledProcessIsDurableOnceRecovered() throws IOException {
        CrashDisk disk = new CrashDisk();
        LogStore killed = Samples.open(disk, 1);
        killed.replica(Samples.GROUP);
        killed.append(Samples.term(Samples.GROUP, 1));
        killed.sync();
        killed.append(Samples.entries(Samples.GROUP, Samples.entry(1, 1, 10)));
        disk.failAt(disk.operations() + 2); // after the write
        assertThatThrownBy(killed::sync).hasMessageContaining("injected failure");
        killed.close();

        LogStore next = Samples.open(disk, 2);
        assertThat(next.replica(Samples.GROUP).lastIndex()).isEqualTo(1);
        // By now a leader may have been told that this replica holds the entry.
        LogStore last = Samples.open(disk.afterCrash(CrashDisk.Survival.nothing()), 3);
        assertThat(last.replica(Samples.GROUP).lastIndex()).isEqualTo(1);
        next.close();
        last.close();
    }

    /**
     * The system shows the zeros that it failed to write, and a power loss brings the rest back.
     */
    @Test
    void aTornBatchWhoseWipingFailedIsWipedByTheNextOpen() throws IOException {
        CrashDisk whole = new CrashDisk();
        try (LogStore store = Samples.open(whole, 1)) {
            store.replica(Samples.GROUP);
            store.append(Samples.term(Samples.GROUP, 1));
            store.sync();
            store.append(Samples.entries(Samples.GROUP, Samples.entry(1, 1, 4000)));
            store.sync();
        }
        byte[] torn = whole.bytes(FileNames.segment(1));
        int end = torn.length;
        while (torn[end - 1] == 0) {
            end--;
        }
        Arrays.fill(torn, (end - 1) / Blocks.BYTES * Blocks.BYTES, end, (byte) 0);
        boolean fails = true;
        for (int which = 1; fails; which++) {
            CrashDisk disk = whole.copy().put(FileNames.segment(1), torn);
            disk.failAt(disk.operations() + which);
            try {
                Samples.open(disk, 2).close();
                fails = false;
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("injected failure");
            }
            disk.failAt(Long.MAX_VALUE);
            try (LogStore store = Samples.open(disk.afterKill(), 3)) {
                assertThat(store.replica(Samples.GROUP).lastIndex()).isZero();
                store.append(Samples.entries(Samples.GROUP, Samples.entry(1, 1, 10)));
                store.sync();
            }
            CrashDisk after = disk.afterCrash(CrashDisk.Survival.nothing());
            try (LogStore store = Samples.open(after, 4)) {
                assertThat(store.replica(Samples.GROUP).beganAnew()).as("%d", which).isNull();
                assertThat(store.replica(Samples.GROUP).lastIndex()).isEqualTo(1);
            }
        }
    }

    /**
     * The disk may keep what marks an unfinished wiping while the system shows zeros there, and the
     * next batch may end right before it.
     */
    @Test
    void markerOfAnUnfinishedWipeIsNotCorruptionAfterTheNextBatch() throws IOException {
        int mark = UnreadableDisk.PAGE_BYTES / Blocks.BYTES; // no zeros are written behind a page
        Entry next = Samples.entry(1, 1, (mark - FIRST_TORN) * Blocks.DATA_BYTES - 400);
        for (int which = 1; ; which++) {
            CrashDisk disk = torn(mark + 1);
            boolean failed = failsToOpen(disk, which);
            try (LogStore store = Samples.open(disk.afterKill(), 3)) {
                store.append(Samples.entries(Samples.GROUP, next));
                store.sync();
            }
            assertThat(blocksWritten(disk)).isEqualTo(mark);
            CrashDisk after = disk.afterCrash(CrashDisk.Survival.nothing());
            for (int life = 4; life <= 5; life++) {
                try (LogStore store = Samples.open(after, life)) {
                    assertThat(store.replica(Samples.GROUP).beganAnew()).as("%d", which).isNull();
                    assertThat(Samples.log(store, Samples.GROUP)).containsExactly(next);
                }
            }
            if (!failed) {
                return;
            }
        }
    }

    /** Where the next batch goes to another segment, nothing is written over what is left. */
    @Test
    void singleBlockTornBatchIsWipedDurablyBeforeTheNextSegmentIsWritten() throws IOException {
        Entry next = Samples.entry(1, 1, Samples.SMALL_SEGMENT - 2000);
        boolean wipingFails = true;
        for (int which = 1; wipingFails; which++) {
            boolean crashes = true;
            for (int point = 1; crashes; point++) {
                CrashDisk disk = torn(FIRST_TORN + 1);
                wipingFails = failsToOpen(disk, which);
                LogStore store = Samples.open(disk.afterKill(), 3);
                store.append(Samples.entries(Samples.GROUP, next));
                disk.crashAt(disk.operations() + point);
                try {
                    store.sync();
                    crashes = false;
                } catch (IOException e) {
                    assertThat(e).hasMessageContaining("the power is gone");
                }
                AtomicInteger sector = new AtomicInteger();
                CrashDisk after =
                        disk.afterCrash(
                                versions -> sector.getAndIncrement() % 2 == 0 ? versions : 0);
                try (LogStore last = Samples.open(after, 4)) {
                    assertThat(last.replica(Samples.GROUP).beganAnew())
                            .as("wiping fails at %d, power at %d", which, point)
                            .isNull();
                }
            }
        }
    }

    /** Two batches, and of a third one the blocks before {@code until}. */
    private static CrashDisk torn(int until) throws IOException {
        CrashDisk disk = new CrashDisk();
        try (LogStore store = Samples.open(disk, 1)) {
            store.replica(Samples.GROUP);
            store.append(Samples.term(Samples.GROUP, 1));
            store.sync();
            assertThat(blocksWritten(disk)).isEqualTo(FIRST_TORN);
            store.append(Samples.entries(Samples.GROUP, Samples.entry(1, 1, 4000)));
            store.sync();
        }
        assertThat(blocksWritten(disk)).isGreaterThan(until);
        byte[] torn = disk.bytes(FileNames.segment(1));
        Arrays.fill(torn, until * Blocks.BYTES, torn.length, (byte) 0);
        return disk.copy().put(FileNames.segment(1), torn);
    }

    private static boolean failsToOpen(CrashDisk disk, int change) {
        disk.failAt(disk.operations() + change);
        try {
            Samples.open(disk, 2).close();
            return false;
        } catch (IOException e) {
            assertThat(e).hasMessageContaining("injected failure");
            return true;
        } finally {
            disk.failAt(Long.MAX_VALUE);
        }
    }

    private static int blocksWritten(CrashDisk disk) {
        byte[] bytes = disk.bytes(FileNames.segment(1));
        int end = bytes.length;
        while (bytes[end - 1] == 0) {
            end--;
        }
        return (end - 1) / Blocks.BYTES + 1;
    }

    /** A disk takes such a page again when it is written as a whole. */
    @Test
    void unreadablePageInUnusedSpaceStopsNeitherOpeningNorWriting() throws IOException {
        CrashDisk disk = new CrashDisk();
        try (LogStore store = Samples.open(disk, 1)) {
            store.replica(Samples.GROUP);
            store.append(Samples.term(Samples.GROUP, 1));
            store.sync();
        }
        for (long sequence = 1; sequence <= 2; sequence++) {
            for (int page = 1; page < Samples.SMALL_SEGMENT / UnreadableDisk.PAGE_BYTES; page++) {
                long offset = (long) page * UnreadableDisk.PAGE_BYTES;
                String name = FileNames.segment(sequence);
                CrashDisk copy = disk.copy();
                Disk bad = new UnreadableDisk(copy, name, offset, UnreadableDisk.PAGE_BYTES);
                try (LogStore store = Samples.open(bad, 2)) {
                    assertThat(store.replica(Samples.GROUP).beganAnew()).isNull();
                    appendOverTwoSegments(store);
                }
                assertThat(copy.list()).contains(FileNames.segment(3));
            }
        }
    }

    private static void appendOverTwoSegments(LogStore store) throws IOException {
        int entries = 2 * Samples.SMALL_SEGMENT / Blocks.BYTES;
        for (int i = 1; i <= entries; i++) {
            store.append(Samples.entries(Samples.GROUP, Samples.entry(1, i, 10)));
            store.sync();
        }
        assertThat(Samples.log(store, Samples.GROUP)).hasSize(entries);
    }

    @Test
    void tailMisreadOnTheSecondPassIsNotWrittenBack() throws IOException {
        CrashDisk disk = new CrashDisk();
        LogStore store = Samples.open(disk, 1);
        store.replica(Samples.GROUP);
        store.append(Samples.term(Samples.GROUP, 1));
        store.append(Samples.entries(Samples.GROUP, Samples.entry(1, 1, 900)));
        store.sync();
        store.close();
        byte[] whole = disk.bytes(FileNames.segment(1));
        int offset = whole.length - 1;
        while (whole[offset] == 0) {
            offset--;
        }
        for (boolean fails : new boolean[] {false, true}) {
            List<String> outcomes = new ArrayList<>();
            for (int nth = 1; !outcomes.contains("opened"); nth++) {
                CrashDisk copy = disk.copy();
                MisreadingDisk misreading = new MisreadingDisk(copy, offset, nth, fails);
                try (LogStore opened = Samples.open(misreading, 2)) {
                    boolean lost = opened.replica(Samples.GROUP).beganAnew() != null;
                    outcomes.add(lost ? "began anew" : "opened");
                } catch (StorageException e) {
                    assertThat(e.fault().code()).isEqualTo(Fault.Code.STORAGE_FAILED);
                    // The second time the batch is read as a whole, and fails as a whole.
                    int block = fails && nth > 1 ? 2 : offset / Blocks.BYTES;
                    assertThat(e)
                            .hasMessageContaining(
                                    FileNames.segment(1)
                                            + " at offset "
                                            + block * Blocks.BYTES
                                            + " ");
                    outcomes.add("refused");
                }
                assertThat(copy.bytes(FileNames.segment(1))).as("read %d", nth).isEqualTo(whole);
            }
            assertThat(outcomes)
                    .containsExactly(fails ? "refused" : "began anew", "refused", "opened");
        }
    }

    @Test
    void aBatchThatIsLargerThanAnyBufferIsRecoveredOrCutAndNothingAfterIt() throws IOException {
        CrashDisk disk = new CrashDisk();
        Entry large = Samples.entry(1, 1, 5 << 20);
        try (LogStore store = Samples.open(disk, 1)) {
            store.replica(Samples.GROUP);
            store.append(Samples.term(Samples.GROUP, 1));
            store.sync();
            store.append(Samples.entries(Samples.GROUP, large));
            store.sync();
        }
        String name = FileNames.segment(2); // the entry needs a segment of its own
        byte[] whole = disk.bytes(name);
        assertThat(whole).hasSizeGreaterThan(5 << 20);
        for (boolean torn : new boolean[] {false, true}) {
            CrashDisk copy = disk.copy();
            if (torn) {
                int middle = whole.length / 2 / Blocks.BYTES * Blocks.BYTES;
                byte[] bytes = whole.clone();
                Arrays.fill(bytes, middle, middle + Blocks.BYTES, (byte) 0);
                copy.put(name, bytes);
            }
            for (long life = 2; life <= 3; life++) {
                try (LogStore store = Samples.open(copy, life)) {
                    assertThat(store.replica(Samples.GROUP).beganAnew()).isNull();
                    assertThat(Samples.log(store, Samples.GROUP))
                            .isEqualTo(torn ? List.of() : List.of(large));
                }
                assertThat(copy.bytes(name)).hasSameSizeAs(whole);
            }
        }
    }

    /** Reads one byte of the first segment badly, or not at all, at one of the reads of it. */
    private static final class MisreadingDisk implements DelegatingDisk {
        private final Disk disk;
        private final long offset;
        private final boolean fails;
        private int left;

        MisreadingDisk(Disk disk, long offset, int nth, boolean fails) {
            this.disk = disk;
            this.offset = offset;
            this.fails = fails;
            this.left = nth;
        }

        @Override
        public Disk disk() {
            return disk;
        }

        @Override
        public Disk.File open(String name) throws IOException {
            Disk.File file = disk.open(name);
            return name.equals(FileNames.segment(1)) ? new MisreadFile(file) : file;
        }

        private final class MisreadFile implements DelegatingDisk.File {
            private final Disk.File file;
            private boolean isBad;

            MisreadFile(Disk.File file) {
                this.file = file;
            }

            @Override
            public Disk.File file() {
                return file;
            }

            @Override
            public int read(ByteBuffer target, long position) throws IOException {
                int from = target.position();
                boolean covers = position <= offset && offset < position + target.remaining();
                if (covers) {
                    isBad = --left == 0 || isBad && fails; // what fails once fails alone, too
                }
                if (covers && isBad && fails) {
                    throw new IOException("Input/output error");
                }
                int read = file.read(target, position);
                if (covers && isBad) {
                    int at = from + (int) (offset - position);
                    target.put(at, (byte) ~target.get(at));
                }
                return read;
            }
        }
    }
}
