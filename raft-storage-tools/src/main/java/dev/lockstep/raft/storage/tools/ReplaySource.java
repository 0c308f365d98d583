package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.EntryCursor;
import dev.lockstep.raft.spi.Note;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;

/** The stored snapshots and entries of one replica, which are only read. */
interface ReplaySource extends Closeable {
    /** Opens a data directory, a backup file or a backup set, depending on what the path holds. */
    static ReplaySource open(Path path, GroupId group, @Nullable Path snapshotDirectory)
            throws IOException {
        if (!Files.exists(path)) {
            throw new RefusedException(
                    path + " does not exist. Name a stopped host's data directory or a backup.");
        }
        if (!Files.isDirectory(path)) {
            return BackupSource.ofFile(path, group);
        }
        boolean isSet =
                !DataDirectory.hasIdentity(path)
                        && (BackupManifest.existsIn(path)
                                || !BackupManifest.backupsIn(path).isEmpty());
        return isSet
                ? BackupSource.ofSet(path, group)
                : DirectorySource.open(path, group, snapshotDirectory);
    }

    /**
     * Returns the indexes at which a replay can start: those of the usable snapshots, and 0 if the
     * log is complete. There is none if only a durable store has the state.
     */
    NavigableSet<Long> starts();

    /** Returns the index after which the stored entries begin. */
    long baseIndex();

    long lastIndex();

    /** Returns the last index that this data alone proves to be committed. */
    long committedIndex();

    /** Opens the snapshot at one of the {@link #starts}, other than 0. */
    InputStream openSnapshot(long index) throws IOException;

    /**
     * Rebuilds the sessions and the log hash at the position of the replica's durable store.
     *
     * @param notes the store's notes, which are not empty
     * @throws RefusedException if the store does not match this data
     */
    AppliedState stateOfStore(List<Note> notes) throws IOException;

    /** Returns whether the replica is halted with {@code STATE_DIVERGED}. */
    default boolean hasDiverged() throws IOException {
        return false;
    }

    /**
     * Opens the state that a replica kept when it diverged. Returns null unless it is still halted.
     */
    default @Nullable InputStream openDiverged() throws IOException {
        return null;
    }

    /**
     * Opens the entries after an index. For a backup that is the {@link #baseIndex}; for a
     * directory it may be later.
     */
    EntryCursor entriesAfter(long index) throws IOException;
}
