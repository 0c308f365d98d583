package dev.lockstep.raft.storage.index;

import static dev.lockstep.raft.storage.index.IndexFile.PAGE_ENTRIES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.format.RecordLocation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EntryLocationsTest {
    private final CrashDisk disk = new CrashDisk();
    private final IndexFile file = new IndexFile(disk, 1);
    private final EntryLocations locations = new EntryLocations(file);
    private final List<Long> expected = new ArrayList<>();
    private int written;

    @Test
    void locationsBehaveLikeAListOnTheHeapAndOnDisk() {
        Random random = new Random(1);
        for (int step = 0; step < 150; step++) {
            disk.room(step % 7 == 0 ? CrashDisk.Space.NONE : CrashDisk.Space.ENOUGH);
            append(1 + random.nextInt(3 * PAGE_ENTRIES));
            for (int i = 0; i < 3; i++) {
                set(random.nextInt(expected.size()));
            }
            check(random.nextInt(expected.size()));
            int until = random.nextInt(3) == 0 ? random.nextInt(expected.size()) : expected.size();
            int from = step % 30 == 0 ? until : random.nextInt(until / 2 + 1);
            locations.retain(from, until);
            expected.subList(until, expected.size()).clear();
            expected.subList(0, from).clear();
        }
    }

    @Test
    void fileHoldsAllButTheHeapShareAndTheLastPageAndIsReused() throws IOException {
        disk.put(IndexFile.NAME, new byte[1]);
        for (int round = 0; round < 2; round++) {
            append(5 * PAGE_ENTRIES);
            assertThat(disk.bytes(IndexFile.NAME)).hasSize(3 * 12 * PAGE_ENTRIES);
            locations.retain(0, 0);
            expected.clear();
        }
        file.close();
        assertThat(disk.list()).isEmpty();
    }

    @Test
    void twoPagesOfAThousandGroupsTakeATenthOfTheHeap() {
        for (long heapBytes = 64 << 20; heapBytes < 8L << 30; heapBytes += 16 << 20) {
            assertThat(2000L * 12 * IndexFile.pageEntries(heapBytes))
                    .isLessThanOrEqualTo(heapBytes / 10);
        }
        assertThat(IndexFile.pageEntries(1 << 30)).isEqualTo(4096);
    }

    @Test
    void corruptPageIsNeverUsed() {
        append(3 * PAGE_ENTRIES);
        disk.flip(IndexFile.NAME, 100);
        assertThatThrownBy(() -> locations.place(PAGE_ENTRIES)).hasMessageContaining("corrupt");
    }

    private void check(int from) {
        int size = expected.size();
        assertThat(
                        IntStream.range(0, size)
                                .filter(i -> locations.place(i) != expected.get(i))
                                .count())
                .isZero();
        long[] sum = {0};
        locations.forEachRun(
                from, size, run -> sum[0] += run.segment() * (run.bytes() + run.entries()));
        assertThat(sum[0])
                .isEqualTo(
                        IntStream.range(from, size)
                                .mapToLong(
                                        i ->
                                                segment(i)
                                                        * (RecordLocation.dataAt(expected.get(i))
                                                                + 1))
                                .sum());
        long last = segment(size - 1);
        assertThat(locations.find(from, size, segment -> segment == last))
                .isEqualTo(
                        IntStream.range(from, size)
                                .filter(i -> segment(i) == last)
                                .min()
                                .orElseThrow());
    }

    private long segment(int i) {
        return RecordLocation.segment(expected.get(i));
    }

    private void append(int count) {
        for (int i = 0; i < count; i++) {
            expected.add(0L);
            set(expected.size() - 1);
        }
    }

    private void set(int i) {
        written++;
        expected.set(i, RecordLocation.of(1 + written / 3_000, written));
        locations.set(i, expected.get(i), written);
    }
}
