package dev.lockstep.raft.message;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;

/**
 * Replaces a {@link SnapshotChunk} in the reply to a {@link FetchSnapshot} that accepts it.
 *
 * @param id the snapshot; its size and checksum are those of the plain file
 * @param offset the chunk's offset in the plain file
 * @param plainBytes the exact size after inflation, at most {@link #MAX_PLAIN_BYTES}
 * @param deflated one complete zlib stream, shorter than {@code plainBytes}
 */
public record CompressedChunk(SnapshotId id, long offset, int plainBytes, Payload deflated)
        implements Message {
    /** Bounds the memory that a small message can make its receiver allocate. */
    public static final int MAX_PLAIN_BYTES = 16 << 20;

    public CompressedChunk {
        if (offset < 0
                || deflated.size() == 0
                || deflated.size() >= plainBytes
                || plainBytes > Math.min(MAX_PLAIN_BYTES, id.bytes() - offset)) {
            throw new IllegalArgumentException(
                    "a chunk of "
                            + plainBytes
                            + " bytes, compressed to "
                            + deflated.size()
                            + ", is invalid at offset "
                            + offset
                            + " of snapshot "
                            + id);
        }
    }

    @Override
    public long term() {
        return 0;
    }
}
