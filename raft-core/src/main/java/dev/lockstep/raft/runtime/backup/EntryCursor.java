package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.model.Entry;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Reads consecutive entries on demand. */
@FunctionalInterface
public interface EntryCursor extends Closeable {
    /** Returns the next entry, or null after the last. */
    @Nullable Entry next() throws IOException;

    @Override
    default void close() throws IOException {}
}
