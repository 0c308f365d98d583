package dev.lockstep.raft.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.io.IoExecutors;
import dev.lockstep.raft.storage.snapshot.RateLimiter;
import dev.lockstep.raft.storage.snapshot.SnapshotFootprint;
import dev.lockstep.raft.storage.volume.SnapshotPlacement;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class AutomaticLimitTest {
    private static final GroupId GROUP = GroupId.of("large");
    private static final int SEGMENT = Samples.SMALL_SEGMENT;

    private final CrashDisk disk = new CrashDisk();
    private final LogSizeLimit limit = new LogSizeLimit(64, 1, true);

    @Test
    void logMayOutgrowTheSnapshotAlsoAfterARestartUnlessItsLimitIsFixed() throws IOException {
        try (LogStore store = open(true)) {
            store.replica(GROUP);
            store.append(new ReplicaWrite(GROUP, null, new HardState(1, null), 0, List.of()));
            var meta =
                    new SnapshotMeta(new LogPosition(1, 1), 0, Samples.founding(true).initial(), 0);
            store.snapshots()
                    .write(
                            GROUP,
                            meta,
                            out ->
                                    out.section(SnapshotSection.APPLICATION)
                                            .write(new byte[8 * SEGMENT]));
            for (int index = 1; index <= 64; index++) {
                store.append(Samples.entries(GROUP, Samples.entry(1, index, SEGMENT / 4)));
                store.sync();
                assertThat(store.crowding()).isEmpty();
            }
        }
        try (LogStore store = open(true)) {
            assertThat(store.isFull()).as("before the group is opened").isFalse();
        }
        try (LogStore store = open(false)) {
            assertThat(store.isFull()).isTrue();
        }
    }

    @Test
    void snapshotsAreRequestedWhileTheNextStillFits() {
        limit.adjust(50, new SnapshotFootprint(100, 100, false), 204);
        assertThat(limit.needsSnapshots(50)).isFalse();
        limit.adjust(51, new SnapshotFootprint(100, 100, false), 203);
        assertThat(limit.needsSnapshots(51)).isTrue();
        assertThat(limit.isFull(51)).isFalse();
        limit.adjust(52, new SnapshotFootprint(100, 100, true), 150);
        assertThat(limit.needsSnapshots(52)).as("one is being written").isFalse();
    }

    @Test
    void snapshotsOnAnotherVolumeNeedNoSpaceBesideTheLog() {
        limit.setSharesSpace(false);
        limit.adjust(51, new SnapshotFootprint(100, 100, false), 4);
        assertThat(limit.needsSnapshots(51)).isFalse();
        limit.adjust(51, new SnapshotFootprint(100, 100, false), 3);
        assertThat(limit.needsSnapshots(51)).isTrue();
    }

    @Test
    void limitFallsOnlyAsTheLogDoes() {
        limit.adjust(200, new SnapshotFootprint(100, 100, false), Long.MAX_VALUE);
        limit.adjust(200, new SnapshotFootprint(0, 0, false), Long.MAX_VALUE);
        assertThat(limit.needsSnapshots(200)).isFalse();
        limit.adjust(10, new SnapshotFootprint(0, 0, false), Long.MAX_VALUE);
        assertThat(limit.bytes()).isEqualTo(64);
    }

    private LogStore open(boolean automatic) throws IOException {
        LogSizeLimit bound = new LogSizeLimit(8L * SEGMENT, SEGMENT, automatic);
        return new LogOpener(
                        disk,
                        new SnapshotPlacement(disk, null, true, RateLimiter.of(0)),
                        new Random(1),
                        IoExecutors.none(Runnable::run),
                        bound,
                        SEGMENT,
                        false)
                .open(Samples.CLUSTER, Samples.NODE);
    }
}
