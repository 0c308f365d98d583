package dev.lockstep.raft.message;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import org.jspecify.annotations.Nullable;

/**
 * Replies to a {@link FetchSnapshot}. Like the request, it has no term.
 *
 * @param id the snapshot, or {@code null} if the sender has no matching one
 * @param offset the chunk's offset in the snapshot
 * @param bytes the data; empty exactly when {@code id} is {@code null}
 */
public record SnapshotChunk(@Nullable SnapshotId id, long offset, Payload bytes)
        implements Message {
    /** The reply of a sender that has no matching snapshot. */
    public static final SnapshotChunk NONE = new SnapshotChunk(null, 0, Payload.EMPTY);

    public SnapshotChunk {
        boolean fits =
                id == null
                        ? offset == 0 && bytes.size() == 0
                        : offset >= 0 && bytes.size() > 0 && bytes.size() <= id.bytes() - offset;
        if (!fits) {
            throw new IllegalArgumentException(
                    "a chunk of "
                            + bytes.size()
                            + " bytes at offset "
                            + offset
                            + " is invalid "
                            + (id == null ? "without a snapshot ID" : "for snapshot " + id));
        }
    }

    @Override
    public long term() {
        return 0;
    }
}
