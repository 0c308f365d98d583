package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.DataOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A replica's applied state at one index, to be written as a snapshot by another thread.
 *
 * @param replicated the library's state: the sessions and the log hash
 * @param application the state machine's state, or null for a snapshot by reference
 */
public record CapturedState(Payload replicated, @Nullable SnapshotSource application)
        implements SnapshotStore.Content {
    private static final int PIECE_BYTES = 64 << 10;

    @Override
    public void writeTo(SnapshotWriter out) throws IOException {
        writeTo(out, () -> true);
    }

    /** Writes the state. The state machine's next write fails once it is no longer wanted. */
    public void writeTo(SnapshotWriter out, BooleanSupplier isWanted) throws IOException {
        writeReplicated(out.section(SnapshotSection.REPLICATED));
        if (application == null) {
            return;
        }
        DataOutputStream data =
                new DataOutputStream(
                        whileWanted(out.section(SnapshotSection.APPLICATION), isWanted));
        application.writeTo(data);
        data.flush();
    }

    private static OutputStream whileWanted(OutputStream section, BooleanSupplier isWanted) {
        return new FilterOutputStream(section) {
            @Override
            public void write(int value) throws IOException {
                checkWanted();
                out.write(value);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                checkWanted();
                out.write(bytes, offset, length);
            }

            private void checkWanted() throws IOException {
                if (!isWanted.getAsBoolean()) {
                    throw new IOException("cancelled, because the snapshot is no longer needed");
                }
            }
        };
    }

    /** Writes in pieces, because the session table may take a large part of the heap. */
    private void writeReplicated(OutputStream section) throws IOException {
        ByteBuffer rest = replicated.asByteBuffer();
        byte[] piece = new byte[Math.min(rest.remaining(), PIECE_BYTES)];
        while (rest.hasRemaining()) {
            int size = Math.min(rest.remaining(), piece.length);
            rest.get(piece, 0, size);
            section.write(piece, 0, size);
        }
    }

    /** Releases the state machine's snapshot resources. */
    public void close() {
        if (application != null) {
            application.close();
        }
    }
}
