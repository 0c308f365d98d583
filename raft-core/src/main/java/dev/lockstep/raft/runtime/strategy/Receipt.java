package dev.lockstep.raft.runtime.strategy;

import dev.lockstep.raft.spi.SnapshotSource;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The outcome of one step of storing a chunk. Steps are short, because groups share the thread. */
public sealed interface Receipt {
    /** The chunk is stored, and the download continues at the offset. */
    record Stored(long nextOffset) implements Receipt {}

    /** Another step must follow. */
    record Unfinished(Step next) implements Receipt {}

    /** The next step needs a capture of the local state, whose files it may reuse. */
    record NeedsLocalState(Reuse next) implements Receipt {}

    /** A step. */
    interface Step {
        Receipt run() throws IOException;
    }

    /** A step that takes ownership of a captured state, if there is one. */
    interface Reuse {
        Receipt run(@Nullable SnapshotSource local) throws IOException;
    }
}
