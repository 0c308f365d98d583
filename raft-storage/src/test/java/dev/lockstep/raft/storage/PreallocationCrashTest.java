package dev.lockstep.raft.storage;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.entries;
import static dev.lockstep.raft.storage.Samples.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The next segment is made by a thread of its own, and the log is synced between any two operations
 * of that. On the disks of other tests it is made at once, so that no crash falls in between.
 */
@Tag("slow")
class PreallocationCrashTest {
    private static final long SEED = 20270104;
    private static final int SURVIVALS = 5;

    /** Calls the log's writer before each change that the making of a segment consists of. */
    private final class Between implements DelegatingDisk {
        private final CrashDisk disk;

        Between(CrashDisk disk) {
            this.disk = disk;
        }

        @Override
        public Disk disk() {
            return disk;
        }

        @Override
        public Disk.File create(String name) throws IOException {
            appendMeanwhile();
            return new BetweenFile(disk.create(name));
        }

        @Override
        public void rename(String from, String to) throws IOException {
            appendMeanwhile();
            disk.rename(from, to);
        }

        @Override
        public void syncDirectory() throws IOException {
            appendMeanwhile();
            disk.syncDirectory();
        }
    }

    private final class BetweenFile implements DelegatingDisk.File {
        private final Disk.File file;

        BetweenFile(Disk.File file) {
            this.file = file;
        }

        @Override
        public Disk.File file() {
            return file;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            appendMeanwhile();
            file.write(source, position);
        }

        @Override
        public void sync() throws IOException {
            appendMeanwhile();
            file.sync();
        }
    }

    private final Deque<Runnable> making = new ArrayDeque<>();
    private LogStore store;
    private boolean isMaking;
    private long synced;
    private int meanwhile;

    private void appendMeanwhile() throws IOException {
        if (isMaking) {
            isMaking = false; // what the log itself does isn't interrupted
            append(50);
            meanwhile++;
            isMaking = true;
        }
    }

    private void append(int bytes) throws IOException {
        store.append(entries(GROUP, entry(1, synced + 1, bytes)));
        store.sync();
        synced++;
    }

    /** Fills three segments, of which each is made while the one before is written to. */
    private void workload(CrashDisk disk) throws IOException {
        making.clear();
        isMaking = false;
        synced = 0;
        store =
                FileStorage.on(new Between(disk), new Random(1), making::add)
                        .withSegmentBytes(Samples.SMALL_SEGMENT)
                        .open(Samples.CLUSTER, Samples.NODE);
        store.replica(GROUP);
        store.append(Samples.term(GROUP, 1));
        while (synced < 60) {
            append(600);
            isMaking = true;
            while (!making.isEmpty()) {
                making.remove().run();
            }
            isMaking = false;
        }
        store.close();
    }

    @Test
    void aCrashBetweenTheTwoThreadsLosesNothingThatWasSynced() throws IOException {
        CrashDisk whole = new CrashDisk();
        workload(whole);
        assertThat(meanwhile).as("syncs while a segment was made").isGreaterThan(10);
        int runs = 0;
        for (long point = 1; point <= whole.operations(); point++) {
            for (int survival = 0; survival < SURVIVALS; survival++, runs++) {
                CrashDisk disk = new CrashDisk().crashAt(point);
                try {
                    workload(disk);
                } catch (IOException e) {
                    assertThat(disk.operations()).as("%s", e).isGreaterThanOrEqualTo(point);
                }
                Random random = new Random(SEED + point * SURVIVALS + survival);
                CrashDisk found =
                        disk.afterCrash(
                                survival == 0
                                        ? CrashDisk.Survival.nothing()
                                        : CrashDisk.Survival.random(random));
                try (LogStore again = Samples.open(found, 2)) {
                    assertThat(again.replica(GROUP).beganAnew()).isNull();
                    assertThat(again.replica(GROUP).lastIndex())
                            .as("point %d, survival %d", point, survival)
                            .isBetween(synced, synced + 1);
                }
            }
        }
        System.out.println(
                "crash points while segments are made: " + whole.operations() + ", runs: " + runs);
    }
}
