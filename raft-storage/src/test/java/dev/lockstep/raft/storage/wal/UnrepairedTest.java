package dev.lockstep.raft.storage.wal;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.entries;
import static dev.lockstep.raft.storage.Samples.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.UnreadableDisk;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A damaged entry of which nobody has a copy, such as that of a group's only voter. */
class UnrepairedTest {
    private static final GroupId OTHER = GroupId.of("other");
    private static final int SEGMENTS = 20;
    private static final LogPosition SECOND = new LogPosition(1, 2);

    private final CrashDisk disk = new CrashDisk();
    private long last;

    /** Of the second entry's payload. */
    private int offset;

    private static LogStore open(Disk disk, long seed) throws IOException {
        return FileStorage.on(disk, new Random(seed))
                .withSegmentBytes(Samples.SMALL_SEGMENT)
                .withLogBytes((long) SEGMENTS * Samples.SMALL_SEGMENT)
                .open(Samples.CLUSTER, Samples.NODE);
    }

    /** Three entries of the group, in the first segment. */
    @BeforeEach
    void write() throws IOException {
        try (LogStore store = open(disk, 1)) {
            for (GroupId group : List.of(GROUP, OTHER)) {
                store.replica(group);
                store.append(Samples.term(group, 1));
            }
            for (int index = 1; index <= 3; index++) {
                store.append(entries(GROUP, entry(1, index, 600)));
                store.sync();
            }
        }
        offset = offsetOfSecond(disk.bytes(FileNames.segment(1)));
    }

    /** The other group fills so many segments, and needs nothing of them any more. */
    private void writeAndCut(LogStore store, int segments) throws IOException {
        for (int i = 0; i < 16 * segments; i++) {
            store.append(entries(OTHER, entry(1, ++last, 900)));
            store.sync();
            if (last % 16 == 0) {
                LogPosition base = new LogPosition(1, last);
                store.append(new ReplicaWrite(OTHER, null, null, 0, base, List.of()));
                store.sync();
            }
        }
    }

    private static int offsetOfSecond(byte[] bytes) {
        byte[] payload = entry(1, 2, 600).payload().toByteArray();
        int at = 0;
        while (bytes[at] != payload[0]
                || bytes[at + 1] != payload[1]
                || bytes[at + 2] != payload[2]) {
            at++;
        }
        return at;
    }

    private byte[] rotten(byte[] segment) {
        return Arrays.copyOfRange(segment, offset, offset + 600);
    }

    private long segments() {
        return disk.list().stream().filter(FileNames::isSegment).count();
    }

    private static void assertOnlyTheSecondIsLost(LogStore store) throws IOException {
        RecoveredReplica found = store.replica(GROUP);
        assertThat(found.beganAnew()).isNull();
        assertThat(found.damaged()).containsExactly(SECOND);
        assertThat(found.lastIndex()).isEqualTo(3);
        assertThat(store.read(GROUP, 1, 1)).containsExactly(entry(1, 1, 600));
        assertThat(store.read(GROUP, 3, 1)).containsExactly(entry(1, 3, 600));
    }

    @Test
    void otherGroupsContinueAndTheLostEntryKeepsItsPosition() throws IOException {
        disk.flip(FileNames.segment(1), offset);
        byte[] evidence = rotten(disk.bytes(FileNames.segment(1)));
        try (LogStore store = open(disk, 2)) {
            assertOnlyTheSecondIsLost(store);
            for (int i = 0; i < 3 * SEGMENTS; i++) {
                writeAndCut(store, 1);
                assertThat(store.isFull()).as("after %d segments", i).isFalse();
                assertThat(segments()).isLessThanOrEqualTo(SEGMENTS);
            }
            assertThat(segments()).isLessThan(6);
            assertOnlyTheSecondIsLost(store);
        }
        assertThat(rotten(disk.bytes(FileNames.QUARANTINE_PREFIX + FileNames.segment(1))))
                .isEqualTo(evidence);
        assertThat(disk.list())
                .filteredOn(name -> name.startsWith(FileNames.QUARANTINE_PREFIX))
                .hasSize(1);
        for (long life = 3; life <= 4; life++) {
            try (LogStore store = open(disk, life)) {
                assertOnlyTheSecondIsLost(store);
                assertThat(store.replica(GROUP).damage().code()).isEqualTo(Fault.Code.LOG_GAP);
                writeAndCut(store, 2);
                assertThat(segments()).as("nothing is kept for it").isLessThan(6);
            }
        }
        try (LogStore store = open(disk, 5)) { // somebody had a copy after all
            store.append(
                    new ReplicaWrite(
                            GROUP, null, null, 0, null, List.of(entry(1, 2, 600)), List.of()));
            store.sync();
            assertThat(store.replica(GROUP).damaged()).isEmpty();
            assertThat(Samples.log(store, GROUP))
                    .containsExactly(entry(1, 1, 600), entry(1, 2, 600), entry(1, 3, 600));
        }
    }

    @Test
    void unreadableEntryIsRetainedForALaterOpenWhileSpaceLasts() throws IOException {
        long block = (long) offset / Blocks.BYTES * Blocks.BYTES;
        try (LogStore store = open(new UnreadableDisk(disk, FileNames.segment(1), block), 2)) {
            assertOnlyTheSecondIsLost(store);
            writeAndCut(store, SEGMENTS / 2);
        }
        try (LogStore store = open(disk, 3)) {
            assertThat(store.replica(GROUP).damaged()).isEmpty();
            assertThat(Samples.log(store, GROUP)).hasSize(3);
        }
    }

    @Test
    void entryCorruptedWhileOpenDoesNotFillTheLog() throws IOException {
        try (LogStore store = open(disk, 2)) {
            disk.flip(FileNames.segment(1), offset);
            Set<GroupId> asked = new HashSet<>();
            for (int i = 0; i < 3 * SEGMENTS; i++) {
                writeAndCut(store, 1);
                asked.addAll(store.crowding());
                assertThat(store.isFull()).as("after %d segments", i).isFalse();
            }
            assertThat(asked).as("a snapshot would hold the entry").contains(GROUP);
            assertThat(segments()).isLessThan(6);
            assertOnlyTheSecondIsLost(store);
            assertThat(store.replica(GROUP).damage().code()).isEqualTo(Fault.Code.LOG_CORRUPT);
        }
        assertThat(disk.list()).contains(FileNames.QUARANTINE_PREFIX + FileNames.segment(1));
        try (LogStore store = open(disk, 3)) {
            assertOnlyTheSecondIsLost(store);
        }
    }

    /** A full log takes no proposals, so no new segment comes that would have it looked through. */
    @Test
    void logFilledBecauseOfACorruptEntryIsFreedWithoutFurtherWrites() throws IOException {
        try (LogStore store = open(disk, 2)) {
            disk.flip(FileNames.segment(1), offset);
            while (!store.isFull()) {
                LogPosition base = new LogPosition(1, ++last);
                store.append(entries(OTHER, entry(1, last, 900)));
                store.append(new ReplicaWrite(OTHER, null, null, 0, base, List.of()));
                store.sync();
            }
            while (store.isFreeing()) {
                store.sync();
            }
            assertThat(store.isFull()).isFalse();
            assertOnlyTheSecondIsLost(store);
        }
    }
}
