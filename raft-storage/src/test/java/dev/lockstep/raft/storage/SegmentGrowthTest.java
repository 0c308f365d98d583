package dev.lockstep.raft.storage;

import static dev.lockstep.raft.storage.Samples.CLUSTER;
import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SegmentGrowthTest {
    private static final int ENTRY_BYTES = 1500;

    private CrashDisk disk = new CrashDisk();
    private int boots;
    private long synced;

    @Test
    void emptyNodeUsesAtMost16MiBAcrossRestarts(@TempDir Path directory) throws IOException {
        for (int term = 1; term <= 2; term++) {
            try (LogStore store = FileStorage.in(directory).open(CLUSTER, NODE)) {
                store.replica(GROUP);
                store.append(Samples.term(GROUP, term));
                store.sync();
            }
            assertThat(directory.resolve(FileNames.segment(2))).exists();
            try (Stream<Path> files = Files.list(directory)) {
                assertThat(files.mapToLong(file -> file.toFile().length()).sum())
                        .isLessThanOrEqualTo(16 << 20);
            }
        }
    }

    @Test
    void segmentsDoubleUpToTheRegularSizeAcrossRestarts() throws IOException {
        for (int active = 1; active <= 4; active++) {
            try (LogStore store = open()) {
                appendUntilActive(store, active);
            }
        }
        assertThat(kibibytes(".log")).containsExactly(8, 16, 32, 48, 48);
    }

    @Test
    void logWithRegularSegmentsKeepsTheirSize() throws IOException {
        storage().withFirstSegmentBytes(48 << 10).open(CLUSTER, NODE).close();
        try (LogStore store = open()) {
            appendUntilActive(store, 2);
        }
        assertThat(kibibytes(".log")).containsExactly(48, 48, 48);
    }

    @Test
    void entryLargerThanTheNextSegmentIsStored() throws IOException {
        Entry large = Samples.entry(1, 1, 20 << 10);
        try (LogStore store = open()) {
            store.append(Samples.entries(GROUP, large));
            store.sync();
        }
        try (LogStore store = open()) {
            assertThat(Samples.log(store, GROUP)).containsExactly(large);
        }
    }

    @Test
    void oneSmallerSpareIsKeptUntilARegularSegmentIsFreed() throws IOException {
        try (LogStore store = open()) {
            appendUntilActive(store, 3);
            compact(store);
            assertThat(kibibytes(".spare")).containsExactly(16);
            appendUntilActive(store, 5);
            assertThat(kibibytes(".log")).containsExactly(32, 48, 48, 48);
            compact(store);
            assertThat(kibibytes(".spare")).containsExactly(48);
        }
    }

    @Test
    void fullDiskRecyclesSmallSegmentsAndGrowthResumesLater() throws IOException {
        try (LogStore store = open()) {
            appendUntilActive(store, 2);
            compact(store);
        }
        try (LogStore store = open()) {
            disk.room(CrashDisk.Space.FOR_NO_MORE);
            while (!disk.list().contains(FileNames.segment(9))) {
                append(store);
                dropEntries(store);
                store.lookForRoom();
            }
            assertThat(kibibytes(".log")).doesNotContain(48);
            disk.room(CrashDisk.Space.ENOUGH);
            store.lookForRoom();
            appendUntilActive(store, 12);
            assertThat(kibibytes(".log")).endsWith(48);
            assertThat(store.diskFull()).isNull();
        }
    }

    @Test
    void truncationToThePreviousSizeIsDetectedEvenWithoutTheHeader() throws IOException {
        try (LogStore store = open()) {
            appendUntilActive(store, 2);
            for (int term = 2; term < 20; term++) { // one block each, so no batch is cut in two
                store.append(Samples.term(GROUP, term));
                store.sync();
            }
        }
        String name = FileNames.segment(2);
        CrashDisk truncated = disk.put(name, Arrays.copyOf(disk.bytes(name), 8 << 10));
        CrashDisk headless = truncated.copy();
        headless.flip(name, 3);
        for (CrashDisk corrupt : List.of(truncated, headless)) {
            disk = corrupt;
            try (LogStore store = storage().open(CLUSTER, NODE)) {
                assertThat(store.replica(GROUP).beganAnew()).isNotNull();
            }
        }
    }

    @Test
    @Tag("slow")
    void crashAtAnyPointOfGrowthLosesNothing() throws IOException {
        grow();
        for (long point = disk.operations(); point > 0; point--) {
            CrashDisk crashed = new CrashDisk().crashAt(point);
            disk = crashed;
            synced = 0;
            try {
                grow();
            } catch (IOException e) {
                assertThat(crashed.operations()).as("%s", e).isGreaterThanOrEqualTo(point);
            }
            long acknowledged = synced;
            for (CrashDisk.Survival survival :
                    List.of(
                            CrashDisk.Survival.nothing(),
                            CrashDisk.Survival.everything(),
                            CrashDisk.Survival.random(new Random(point)))) {
                disk = crashed.afterCrash(survival);
                try (LogStore store = open()) {
                    assertThat(store.replica(GROUP).beganAnew()).isNull();
                    assertThat(synced)
                            .as("point %d", point)
                            .isBetween(acknowledged, acknowledged + 1);
                    appendUntilActive(store, 7);
                    for (long i = store.written(GROUP).base().index() + 1; i <= synced; i++) {
                        assertThat(store.read(GROUP, i, 1))
                                .containsExactly(Samples.entry(1, i, ENTRY_BYTES));
                    }
                }
                assertThat(kibibytes(".log")).endsWith(48);
            }
        }
    }

    /** Grows to the regular size, and recycles a small segment on a full disk along the way. */
    private void grow() throws IOException {
        try (LogStore store = open()) {
            appendUntilActive(store, 2);
            compact(store);
            disk.room(CrashDisk.Space.FOR_NO_MORE);
            appendUntilActive(store, 3);
            assertThat(kibibytes(".log")).endsWith(8);
            disk.room(CrashDisk.Space.ENOUGH);
            appendUntilActive(store, 6);
            compact(store);
        }
    }

    private FileStorage storage() {
        return FileStorage.on(disk, new Random(++boots))
                .withFirstSegmentBytes(8 << 10)
                .withSegmentBytes(48 << 10);
    }

    private LogStore open() throws IOException {
        LogStore store = storage().open(CLUSTER, NODE);
        synced = store.replica(GROUP).lastIndex();
        store.append(Samples.term(GROUP, 1));
        return store;
    }

    private void appendUntilActive(LogStore store, long segment) throws IOException {
        while (!disk.list().contains(FileNames.segment(segment + 1))) {
            append(store);
            store.lookForRoom();
        }
    }

    private void append(LogStore store) throws IOException {
        store.append(Samples.entries(GROUP, Samples.entry(1, synced + 1, ENTRY_BYTES)));
        store.sync();
        synced++;
    }

    private void compact(LogStore store) throws IOException {
        Samples.snapshot(store, GROUP, new LogPosition(1, synced));
        dropEntries(store);
    }

    private void dropEntries(LogStore store) throws IOException {
        store.append(new ReplicaWrite(GROUP, null, null, 0, new LogPosition(1, synced), List.of()));
        store.sync();
    }

    private List<Integer> kibibytes(String suffix) {
        return disk.list().stream()
                .filter(name -> name.endsWith(suffix))
                .map(name -> disk.bytes(name).length >> 10)
                .toList();
    }
}
