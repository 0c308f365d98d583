package dev.lockstep.raft.runtime.apply;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.SnapshotWriter;
import java.io.DataOutputStream;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A replica's applied state at one index, to be written as a snapshot by another thread.
 *
 * @param replicated the library's state: the sessions and the log hash
 * @param application the state machine's state, or null for a snapshot by reference
 */
public record CapturedState(Payload replicated, @Nullable SnapshotSource application)
        implements SnapshotStore.Content {
    @Override
    public void writeTo(SnapshotWriter out) throws IOException {
        out.section(SnapshotSection.REPLICATED).write(replicated.toByteArray());
        if (application == null) {
            return;
        }
        DataOutputStream data = new DataOutputStream(out.section(SnapshotSection.APPLICATION));
        application.writeTo(data);
        data.flush();
    }

    /** Releases the state machine's snapshot resources. */
    public void close() {
        if (application != null) {
            application.close();
        }
    }
}
