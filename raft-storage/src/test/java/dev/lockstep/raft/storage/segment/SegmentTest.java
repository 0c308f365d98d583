package dev.lockstep.raft.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.storage.DelegatingDisk;
import dev.lockstep.raft.storage.HandmadeLog;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.format.CorruptDataException;
import dev.lockstep.raft.storage.index.RecordEncoder;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What is known of a segment whose header can't be used. */
class SegmentTest {
    private static final int FIRST_BATCH = 1;

    private HandmadeLog log;

    @BeforeEach
    void writeABatch() throws IOException, CorruptDataException {
        log = new HandmadeLog();
        log.batch(new RecordEncoder().hardState(1, new HardState(1, null)));
    }

    private Segment.State stateOf(Disk disk) throws IOException {
        Segment segment = Segment.open(disk, 1, log.host());
        segment.file().close();
        return segment.state();
    }

    @Test
    void headerIsReconstructedFromTheBatches() throws IOException, CorruptDataException {
        SegmentHeader whole = Segment.open(log.disk(), 1, log.host()).header();
        log.batch(new RecordEncoder().hardState(1, new HardState(2, null)));
        log.rot(1, 0).rot(1, FIRST_BATCH);
        Segment segment = Segment.open(log.disk(), 1, log.host());
        assertThat(segment.state()).isEqualTo(Segment.State.HEADLESS);
        assertThat(segment.header()).isEqualTo(whole);
    }

    @Test
    void headerIsNotReconstructedFromABatchOfALaterSegment()
            throws IOException, CorruptDataException {
        log.segment(2).batch(new RecordEncoder().hardState(1, new HardState(2, null)));
        log.disk().put(FileNames.segment(1), log.rot(2, 0).disk().bytes(FileNames.segment(2)));
        assertThat(stateOf(log.disk())).isEqualTo(Segment.State.LOST);
    }

    @Test
    void segmentWithOnlyACorruptHeaderMayHaveHeldAnything() throws IOException {
        byte[] bytes = log.rot(1, 0).disk().bytes(FileNames.segment(1));
        log.disk().put(FileNames.segment(1), Arrays.copyOf(bytes, Blocks.BYTES + 100));
        assertThat(stateOf(log.disk())).isEqualTo(Segment.State.LOST);
    }

    @Test
    void blankBlockProvesNoTornBatchWithoutAHeader() throws IOException {
        byte[] bytes = log.rot(1, 0).disk().bytes(FileNames.segment(1));
        Arrays.fill(bytes, Blocks.BYTES, 2 * Blocks.BYTES, (byte) 0);
        Arrays.fill(bytes, 2 * Blocks.BYTES, 3 * Blocks.BYTES, (byte) 0x55);
        log.disk().put(FileNames.segment(1), bytes);
        Segment segment = Segment.open(log.disk(), 1, log.host());
        SegmentReader reader = new SegmentReader(segment, Runnable::run);
        assertThat(SegmentTail.classify(reader, FIRST_BATCH).verdict())
                .isEqualTo(SegmentTail.Verdict.CORRUPT);
    }

    @Test
    void aSegmentThatCannotBeReadAtAllMayHaveHeldAnything() throws IOException {
        assertThat(stateOf(new DeadDisk(log.disk()))).isEqualTo(Segment.State.UNREADABLE);
    }

    @Test
    void firstBlockOutsideABatchDoesNotProveASegmentUnused() throws IOException {
        log.rot(1, 0).change(FIRST_BATCH, 0); // the head's magic number
        assertThat(stateOf(log.disk())).isEqualTo(Segment.State.LOST);
    }

    @Test
    void gapBetweenSegmentNumbersIsBounded() {
        assertThat(Segment.mayFollow(7, 7)).isTrue();
        assertThat(Segment.mayFollow(7, 6)).isFalse();
        assertThat(Segment.mayFollow(7, 7 + (1 << 16))).isTrue();
        assertThat(Segment.mayFollow(7, 8 + (1 << 16))).isFalse();
        assertThat(Segment.mayFollow(0, 1)).isFalse();
    }

    /** Opens every file and reads none. */
    private record DeadDisk(Disk disk) implements DelegatingDisk {
        @Override
        public Disk.File open(String name) throws IOException {
            return new DeadFile(disk.open(name));
        }

        private record DeadFile(Disk.File file) implements DelegatingDisk.File {
            @Override
            public int read(ByteBuffer target, long position) throws IOException {
                throw new IOException("Input/output error");
            }
        }
    }
}
