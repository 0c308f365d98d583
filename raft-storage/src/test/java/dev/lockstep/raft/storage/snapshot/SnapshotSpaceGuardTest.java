package dev.lockstep.raft.storage.snapshot;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.SMALL_SEGMENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.DelegatingDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.disk.Disk;
import java.io.IOException;
import java.io.OutputStream;
import org.junit.jupiter.api.Test;

/** A snapshot doesn't take the room that the log needs next. */
class SnapshotSpaceGuardTest {
    private static final LogPosition POSITION = new LogPosition(1, 9);
    private static final int KEPT = 2 * SMALL_SEGMENT;

    /** The most that a part of a snapshot may pass without that anybody looks. */
    private static final int LITTLE = SMALL_SEGMENT / 16;

    private final CrashDisk disk = new CrashDisk();
    private long capacity;
    private boolean logIsFull;
    private final SnapshotFiles files =
            new SnapshotFiles(
                    new Sized(),
                    new SnapshotSpaceGuard(new Sized(), SMALL_SEGMENT, () -> logIsFull));

    SnapshotSpaceGuardTest() throws IOException {}

    /** Has so much room less what its files take. */
    private final class Sized implements DelegatingDisk {
        @Override
        public Disk disk() {
            return disk;
        }

        @Override
        public long usableBytes() {
            return capacity - disk.list().stream().mapToLong(name -> disk.bytes(name).length).sum();
        }
    }

    private SnapshotId write(int bytes) throws IOException {
        SnapshotMeta meta =
                new SnapshotMeta(POSITION, 0, Samples.founding(true).initial(), Long.MAX_VALUE);
        return files.write(
                GROUP,
                meta,
                out -> {
                    OutputStream state = out.section(SnapshotSection.APPLICATION);
                    for (int written = 0; written < bytes; written += 500) {
                        state.write(new byte[500]);
                    }
                });
    }

    private void receive(SnapshotId id, int from, int until) throws IOException {
        for (int at = from; at < until; at += 500) {
            files.receive(GROUP, id, at, Payload.wrap(new byte[500]));
        }
    }

    @Test
    void fetchedSnapshotThatDoesNotFitIsRefusedBeforeAnyWrite() throws IOException {
        SnapshotId id = new SnapshotId(POSITION, 20_000, 7);
        capacity = 19_999;
        assertThatThrownBy(() -> receive(id, 0, 500))
                .isInstanceOf(DiskFullException.class)
                .hasMessageContaining("needs 20000 more bytes, but the disk has 19999");
        assertThat(disk.operations()).isZero();
        assertThatThrownBy(() -> receive(id, 500, 1000)).isNotInstanceOf(DiskFullException.class);
        capacity = 20_000;
        receive(id, 0, 19_500);
    }

    @Test
    void snapshotThatRunsOutOfSpaceIsAbortedAndRemoved() throws IOException {
        SnapshotId id = new SnapshotId(POSITION, 20_000, 7);
        capacity = 20_000;
        receive(id, 0, 5000);
        capacity -= 1;
        assertThatThrownBy(() -> receive(id, 5000, 5000 + 2 * LITTLE))
                .isInstanceOf(DiskFullException.class);
        assertThat(disk.list()).isEmpty();
    }

    @Test
    void snapshotOfUnknownSizeSparesTheLogReserveUnlessTheLogIsFullOrCannotGrow()
            throws IOException {
        capacity = KEPT + 100_000;
        assertThat(write(90_000).bytes()).isGreaterThan(90_000);
        files.delete(GROUP, POSITION);
        capacity = KEPT + 80_000;
        assertThatThrownBy(() -> write(90_000))
                .isInstanceOf(DiskFullException.class)
                .hasMessageContaining("of which the log needs 32768");
        assertThat(disk.list()).isEmpty();
        logIsFull = true;
        assertThat(write(90_000).bytes()).isGreaterThan(90_000);
        files.delete(GROUP, POSITION);
        logIsFull = false;
        capacity = SMALL_SEGMENT - 1;
        assertThat(write(10_000).bytes()).isGreaterThan(10_000);
    }

    @Test
    void firstSnapshotNeedsOnlyTwiceItsSize() throws IOException {
        capacity = KEPT - 1;
        assertThat(write(KEPT / 3).bytes()).isGreaterThan(KEPT / 3);
        files.delete(GROUP, POSITION);
        assertThatThrownBy(() -> write(KEPT * 3 / 4)).hasMessageContaining("the log needs");
        assertThat(disk.list()).isEmpty();
    }

    /** Else the log would take that room, since nothing is cut, and then there is none for it. */
    @Test
    void snapshotMayUseTheLogReserveIfThePreviousSizeFits() throws IOException {
        capacity = KEPT + 100_000;
        long last = write(90_000).bytes();
        capacity = last + 100_000;
        assertThat(write(90_000).bytes()).isEqualTo(last);
        capacity = last + last - 1;
        assertThatThrownBy(() -> write(90_000))
                .as("the last one wouldn't")
                .isInstanceOf(DiskFullException.class)
                .hasMessageContaining("of which the log needs");
        assertThat(disk.list()).containsExactly(SnapshotName.published(GROUP, POSITION));
    }
}
