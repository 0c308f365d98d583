package dev.lockstep.raft.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what the running command has replaced among a batch's changes. Its size depends on the
 * number of keys, however often the command writes them.
 */
final class UndoLog {
    /** The keys that had no change before the command. */
    private final List<byte[]> added = new ArrayList<>();

    /** The first change that the command has replaced for a key. Null while there is none. */
    private @Nullable Map<byte[], Optional<byte[]>> replaced;

    final long hash;
    final long pendingBytes;

    UndoLog(long hash, long pendingBytes) {
        this.hash = hash;
        this.pendingBytes = pendingBytes;
    }

    void added(byte[] key) {
        added.add(key);
    }

    void replaced(byte[] key, Optional<byte[]> earlier) {
        if (replaced == null) {
            replaced = new TreeMap<>(Arrays::compareUnsigned);
        }
        replaced.putIfAbsent(key, earlier);
    }

    /** Restores the changes, and reports each affected key. */
    void undo(Map<byte[], Optional<byte[]>> changes, Consumer<byte[]> onKey) {
        if (replaced != null) {
            changes.putAll(replaced);
            replaced.keySet().forEach(onKey);
        }
        added.forEach(
                changes::remove); // last, because the command may have replaced its own change
        added.forEach(onKey);
    }
}
