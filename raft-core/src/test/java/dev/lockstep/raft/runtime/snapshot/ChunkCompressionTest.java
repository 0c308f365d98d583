package dev.lockstep.raft.runtime.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.DataFormatException;
import org.junit.jupiter.api.Test;

class ChunkCompressionTest {
    private static final SnapshotId ID = new SnapshotId(new LogPosition(1, 5), 1L << 40, 7);

    @Test
    void smallChunksNeverGrowOrLoseBytes() throws DataFormatException {
        for (int size = 1; size < 300; size++) {
            SnapshotChunk chunk = chunk(new byte[size]);
            Message sent = ChunkCompression.deflate(chunk);
            assertThat(sent instanceof CompressedChunk c ? ChunkCompression.inflate(c) : sent)
                    .isEqualTo(chunk);
            if (size > 32) {
                assertThat(sent).isInstanceOf(CompressedChunk.class);
            }
        }
    }

    @Test
    void randomAndOversizedChunksStayPlain() {
        for (int size : List.of(16, 4096, 1 << 20)) {
            byte[] bytes = new byte[size];
            new Random(size).nextBytes(bytes);
            assertThat(ChunkCompression.deflate(chunk(bytes))).isEqualTo(chunk(bytes));
        }
        SnapshotChunk oversized = chunk(new byte[CompressedChunk.MAX_PLAIN_BYTES + 1]);
        assertThat(ChunkCompression.deflate(oversized)).isSameAs(oversized);
    }

    @Test
    void streamMustBeIntactAndOfTheDeclaredSize() throws DataFormatException {
        int size = 1 << 20;
        CompressedChunk good = (CompressedChunk) ChunkCompression.deflate(chunk(new byte[size]));
        assertThat(ChunkCompression.inflate(good)).isEqualTo(chunk(new byte[size]));
        byte[] stream = good.deflated().toByteArray();
        assertRejected(size - 1, stream);
        assertRejected(size + 1, stream);
        assertRejected(stream.length + 1, stream);
        assertRejected(size, Arrays.copyOf(stream, stream.length - 1));
        assertRejected(size, Arrays.copyOf(stream, stream.length + 1));
        assertRejected(size, new byte[] {0x78, 0x20, 0, 0, 0, 1, 0}); // asks for a dictionary
        stream[stream.length - 1] ^= 1;
        assertRejected(size, stream);
    }

    @Test
    void declaredSizeIsBounded() {
        Payload stream = Payload.of("zlib");
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () ->
                                new CompressedChunk(
                                        ID, 0, CompressedChunk.MAX_PLAIN_BYTES + 1, stream));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new CompressedChunk(ID, ID.bytes() - 8, 9, stream));
    }

    private static void assertRejected(int plainBytes, byte[] stream) {
        CompressedChunk chunk = new CompressedChunk(ID, 0, plainBytes, Payload.copyOf(stream));
        assertThatThrownBy(() -> ChunkCompression.inflate(chunk))
                .isInstanceOf(DataFormatException.class);
    }

    private static SnapshotChunk chunk(byte[] bytes) {
        return new SnapshotChunk(ID, 1L << 33, Payload.wrap(bytes));
    }
}
