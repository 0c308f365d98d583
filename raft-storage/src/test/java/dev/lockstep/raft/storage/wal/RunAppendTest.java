package dev.lockstep.raft.storage.wal;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.run.Run;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.Samples;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A run is stored as the ordinary records of its entries. */
class RunAppendTest {
    private static Run run(long term, long first, int size, Random random) {
        List<Payload> payloads =
                Stream.generate(() -> Payload.of("t" + term + "x".repeat(random.nextInt(300))))
                        .limit(size)
                        .toList();
        return Run.of(new Entry(term, first, EntryKind.COMMAND, 7, payloads.getFirst()))
                .followedBy(payloads.subList(1, size));
    }

    private static LogStore open(CrashDisk disk) throws IOException {
        LogStore store = Samples.open(disk, 1);
        if (store.replica(GROUP).hardState().term() == 0) {
            store.append(Samples.term(GROUP, 9));
        }
        return store;
    }

    private static ReplicaWrite write(long truncateFrom, List<Entry> entries) {
        return new ReplicaWrite(GROUP, null, null, truncateFrom, entries);
    }

    private static CrashDisk diskWith(UnaryOperator<List<Entry>> form) throws IOException {
        CrashDisk disk = new CrashDisk();
        Random random = new Random(3);
        try (LogStore store = open(disk)) {
            for (long next = 1; next < 1_500; ) {
                Run run = run(1, next, 1 + random.nextInt(120), random);
                store.append(write(0, form.apply(run)));
                store.sync();
                next += run.size();
            }
        }
        return disk;
    }

    @Test
    void runsLeaveTheSameBytesAsSingleEntries() throws IOException {
        CrashDisk ofRuns = diskWith(run -> run);
        CrashDisk ofEntries = diskWith(List::copyOf);

        assertThat(ofRuns.list()).hasSizeGreaterThan(10).isEqualTo(ofEntries.list());
        for (String file : ofRuns.list()) {
            assertThat(ofRuns.bytes(file)).as(file).isEqualTo(ofEntries.bytes(file));
        }
    }

    @Test
    void unsyncedRunCanBeCutAtBothEnds() throws IOException {
        CrashDisk disk = new CrashDisk();
        Run first = run(1, 1, 10, new Random(1));
        Run second = run(2, 7, 3, new Random(2));
        List<Entry> expected = new ArrayList<>(first.between(4, 6));
        expected.addAll(second);
        try (LogStore store = open(disk)) {
            store.append(write(0, first));
            store.append(write(7, second));
            store.append(new ReplicaWrite(GROUP, null, null, 0, new LogPosition(1, 3), List.of()));
            assertThat(store.read(GROUP, 4, 1 << 20)).isEqualTo(expected);
            store.sync();
            assertThat(store.read(GROUP, 4, 1 << 20)).isEqualTo(expected);
        }
    }

    /** The second run is larger than a segment, so it takes several batches. */
    @Test
    void tornRunLeavesTheAcknowledgedEntriesAndAPrefixOfTheRest() throws IOException {
        Run synced = run(1, 1, 20, new Random(1));
        Run torn = run(2, 11, 200, new Random(2));
        List<Entry> whole = new ArrayList<>(synced.between(1, 10));
        whole.addAll(torn);
        int partial = 0;
        boolean isAcknowledged = false;
        for (int point = 1; !isAcknowledged; point++) {
            CrashDisk disk = new CrashDisk();
            LogStore store = open(disk);
            store.append(write(0, synced));
            store.sync();
            long crashAt = disk.operations() + point;
            disk.crashAt(crashAt);
            try {
                store.append(write(11, torn));
                store.sync();
                isAcknowledged = true;
            } catch (IOException e) {
                assertThat(disk.operations()).as("%s", e).isGreaterThanOrEqualTo(crashAt);
            }
            for (int seed = 0; seed < 4; seed++) {
                CrashDisk after = disk.afterCrash(CrashDisk.Survival.random(new Random(seed)));
                List<Entry> found = Samples.log(open(after), GROUP);
                if (isAcknowledged || !found.equals(synced)) {
                    assertThat(found).hasSizeGreaterThanOrEqualTo(isAcknowledged ? 210 : 10);
                    assertThat(found)
                            .as("point %d", point)
                            .isEqualTo(whole.subList(0, found.size()));
                    partial += found.size() > 10 && found.size() < 210 ? 1 : 0;
                }
            }
        }
        assertThat(partial).as("crashes that left a part of the run").isPositive();
    }
}
