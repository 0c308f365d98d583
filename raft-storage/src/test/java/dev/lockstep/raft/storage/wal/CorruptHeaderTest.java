package dev.lockstep.raft.storage.wal;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.entries;
import static dev.lockstep.raft.storage.Samples.entry;
import static dev.lockstep.raft.storage.Samples.term;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.UnreadableDisk;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** What a segment's damaged header said is known by the batches behind it. */
class CorruptHeaderTest {
    private static final int PAGE_BLOCKS = UnreadableDisk.PAGE_BYTES / Blocks.BYTES;

    private final CrashDisk disk = new CrashDisk();

    /** Two segments that are full, and one that isn't; each entry in a batch of its own. */
    private RecoveredReplica write() throws IOException {
        try (LogStore store = Samples.open(disk, 1)) {
            store.replica(GROUP);
            store.append(term(GROUP, 1));
            for (long i = 1; i <= 40; i++) {
                store.append(entries(GROUP, entry(1, i, 700)));
                store.sync();
            }
            assertThat(disk.list())
                    .contains(FileNames.segment(4))
                    .doesNotContain(FileNames.segment(5));
            return store.replica(GROUP);
        }
    }

    private static void assertWhole(Disk opened, RecoveredReplica expected, String as)
            throws IOException {
        try (LogStore store = Samples.open(opened, 2)) {
            assertThat(store.replica(GROUP)).as(as).isEqualTo(expected);
            assertThat(Samples.log(store, GROUP)).as(as).hasSize((int) expected.lastIndex());
        }
    }

    @Test
    void corruptHeaderLosesNothingAfterACrashAtAnyPointOfOpening() throws IOException {
        RecoveredReplica whole = write();
        for (long sequence = 1; sequence <= 3; sequence++) {
            String name = FileNames.segment(sequence);
            CrashDisk damaged = disk.copy();
            damaged.flip(name, 3);
            for (int point = 1; ; point++) {
                CrashDisk crashing = damaged.copy().crashAt(point);
                try {
                    Samples.open(crashing, 2).close();
                    assertWhole(crashing, whole, name);
                    break;
                } catch (IOException e) {
                    Random random = new Random(point);
                    CrashDisk after = crashing.afterCrash(CrashDisk.Survival.random(random));
                    assertWhole(after, whole, name + " at " + point);
                }
            }
        }
    }

    @Test
    void unreadableHeaderLosesNothing() throws IOException {
        RecoveredReplica whole = write();
        for (long sequence = 1; sequence <= 3; sequence++) {
            String name = FileNames.segment(sequence);
            assertWhole(new UnreadableDisk(disk.copy(), name, 0), whole, name);
        }
    }

    /** A disk's sector may have eight blocks. */
    @Test
    void corruptHeaderAndFollowingBlocksLoseOnlyTheRecordsInThoseBlocks() throws IOException {
        String last;
        try (LogStore store = Samples.open(disk, 1)) {
            for (int i = 0; i < 40; i++) {
                GroupId group = GroupId.of("g" + i);
                store.replica(group);
                store.append(term(group, 2));
            }
            store.sync();
            last =
                    disk.list().stream()
                            .filter(FileNames::isSegment)
                            .max(String::compareTo)
                            .orElseThrow();
            ((SharedLog) store).beginSegment(); // with a checkpoint of more than eight blocks
            store.append(term(GroupId.of("g0"), 3));
            store.sync();
        }
        byte[] bytes = disk.bytes(last);
        Arrays.fill(bytes, 0, PAGE_BLOCKS * Blocks.BYTES, (byte) 255);
        disk.put(last, bytes);
        try (LogStore store = Samples.open(disk, 2)) {
            for (int i = 0; i < 40; i++) {
                RecoveredReplica found = store.replica(GroupId.of("g" + i));
                assertThat(found.beganAnew()).as("%s", found.id()).isNull();
                assertThat(found.hardState().term()).isEqualTo(i == 0 ? 3 : 2);
            }
        }
    }

    /** The header would say how long the file was. */
    @Test
    void truncationOfAFileWithACorruptHeaderIsDetected() throws IOException {
        RecoveredReplica whole = write();
        int begunAnew = 0;
        for (long sequence = 1; sequence <= 3; sequence++) {
            String name = FileNames.segment(sequence);
            byte[] bytes = disk.bytes(name);
            bytes[3] ^= 1;
            for (int left = 1; left <= bytes.length / Blocks.BYTES; left++) {
                CrashDisk damaged =
                        disk.copy().put(name, Arrays.copyOf(bytes, left * Blocks.BYTES));
                String as = left + " blocks of " + name;
                RecoveredReplica found;
                try (LogStore store = Samples.open(damaged, 2)) {
                    found = store.replica(GROUP);
                }
                if (found.beganAnew() == null) {
                    assertThat(found.hardState()).as(as).isEqualTo(whole.hardState());
                    assertThat(found.lastIndex()).as(as).isEqualTo(whole.lastIndex());
                } else {
                    begunAnew++;
                }
                try (LogStore store = Samples.open(damaged, 3)) {
                    assertThat(store.replica(GROUP).id()).as(as).isEqualTo(found.id());
                }
            }
        }
        assertThat(begunAnew).isPositive();
    }
}
