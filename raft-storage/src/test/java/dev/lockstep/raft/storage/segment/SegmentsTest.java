package dev.lockstep.raft.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.OpenFilesDisk;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Files of segments are closed when nobody reads them any more, and not before. */
class SegmentsTest {
    private final OpenFilesDisk disk = new OpenFilesDisk(new CrashDisk());

    private Segment segment(int sequence) throws IOException {
        return segment(sequence, 32);
    }

    private Segment segment(int sequence, int blocksLeft) throws IOException {
        Disk.File file = disk.create(FileNames.segment(sequence));
        file.write(ByteBuffer.allocate(blocksLeft * Blocks.BYTES), 0);
        return new Segment(new SegmentHeader(sequence, sequence, 32, new UUID(1, 1)), file);
    }

    private boolean isOpen(int sequence) {
        return disk.openFiles().contains(FileNames.segment(sequence));
    }

    @Test
    void aFreedSegmentIsClosedAtOnceOrWithTheLastReadOfIt() throws IOException {
        Segments segments = new Segments(List.of(segment(1), segment(2)));
        segments.add(segment(3));
        assertThat(segments.bytes()).isEqualTo(3 * 32 * Blocks.BYTES);
        assertThat(segments.last()).isEqualTo(3);
        Segment lent = segments.acquire(1);
        assertThat(lent).isNotNull();
        assertThat(segments.acquire(1)).isSameAs(lent);
        assertThat(segments.removeFirst()).as("may be used again").isFalse();
        assertThat(segments.acquire(1)).isNull();
        assertThat(segments.bytes()).isEqualTo(2 * 32 * Blocks.BYTES);
        segments.release(lent);
        assertThat(isOpen(1)).as("one read is under way").isTrue();
        segments.release(lent);
        assertThat(isOpen(1)).isFalse();

        assertThat(segments.removeFirst()).as("may be used again").isTrue();
        assertThat(isOpen(2)).isFalse();
        assertThat(segments.first().sequence()).isEqualTo(3);
    }

    @Test
    void aFileThatIsCorruptOrShorterThanItWasIsNotReused() throws IOException {
        Segments segments = new Segments(List.of(segment(1), segment(2, 31), segment(3)));
        segments.markCorrupt(1);
        assertThat(segments.removeFirst()).as("damaged").isFalse();
        assertThat(segments.removeFirst()).as("shorter").isFalse();
        assertThat(segments.removeFirst()).as("whole").isTrue();
        assertThat(disk.openFiles()).isEmpty();
    }

    @Test
    void firstNeededSegmentIsTheLatestRetainedCheckpoint() throws IOException {
        Segments segments = new Segments(List.of(segment(1), segment(2), segment(3), segment(4)));
        assertThat(segments.firstNeededBy(4)).isEqualTo(1);
        segments.addCheckpoint(2);
        segments.addCheckpoint(4);
        assertThat(segments.firstNeededBy(1)).isEqualTo(1);
        assertThat(segments.firstNeededBy(3)).isEqualTo(2);
        assertThat(segments.firstNeededBy(4)).isEqualTo(4);
        assertThat(segments.removeFirst()).isTrue();
        assertThat(segments.removeFirst()).isTrue();
        assertThat(segments.firstNeededBy(3)).as("2 isn't remembered").isEqualTo(3);
    }

    @Test
    void liveSegmentStaysOpenAcrossReadsAndClosesWithTheLog() throws IOException {
        Segments segments = new Segments(List.of(segment(1), segment(2)));
        Segment lent = segments.acquire(2);
        segments.release(lent);
        assertThat(isOpen(2)).isTrue();
        assertThat(segments.acquire(2)).as("and again").isSameAs(lent);
        segments.release(lent);
        segments.close();
        assertThat(isOpen(1)).isFalse();
        assertThat(isOpen(2)).isFalse();
    }
}
