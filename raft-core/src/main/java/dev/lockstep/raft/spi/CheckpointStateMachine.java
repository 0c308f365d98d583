package dev.lockstep.raft.spi;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A durable state machine whose state can be captured as a directory of immutable files, such as a
 * RocksDB checkpoint. Implement {@link #checkpoint} and {@link #restoreCheckpoint} instead of
 * {@link #snapshot} and {@link #restore}.
 */
public interface CheckpointStateMachine extends DurableStateMachine {
    /**
     * Returns the directory for this replica's checkpoints and downloads. It must be on the store's
     * file system, so that both can share files through hard links, and the same after a restart.
     * Lockstep creates it and owns its contents. Thread-safe, and may be called before {@link
     * #open}.
     */
    Path checkpointDirectory();

    /**
     * Creates a directory that holds the state as of the last commit. Its files must never change
     * afterwards. Writes wait meanwhile, so link large files instead of copying them.
     *
     * @param target a path that does not exist yet, in a directory that does
     * @throws IOException if the checkpoint fails; the replica keeps running
     */
    void checkpoint(Path target) throws IOException;

    /**
     * Checks a file of a new checkpoint against the store's own checksums, so that corruption does
     * not spread to other replicas and backups. Runs on another thread, concurrently with the other
     * methods. The default checks nothing.
     *
     * @throws IOException if the file is corrupt; the checkpoint is discarded, and the replica
     *     keeps running
     */
    default void verifyCheckpointFile(Path file) throws IOException {}

    /**
     * Replaces the state with a checkpoint of any replica, under the rules of {@link #restore}. The
     * notes in the checkpoint must be discarded.
     *
     * @param source durable files that may be deleted after this call. Link those that the store
     *     never changes and copy the others; do not change or move any
     * @throws IOException if the store cannot be written
     */
    void restoreCheckpoint(Path source) throws IOException;

    /** Packs a checkpoint as a {@link FileSnapshot}. */
    @Override
    default SnapshotSource snapshot() {
        try {
            Path scratch =
                    Files.createTempDirectory(
                            Files.createDirectories(checkpointDirectory()), "packed-");
            Files.delete(scratch);
            try {
                checkpoint(scratch);
            } catch (IOException | RuntimeException e) {
                FileSnapshot.ofOwn(scratch).close();
                throw e;
            }
            return FileSnapshot.ofOwn(scratch);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Unpacks a {@link FileSnapshot}, and restores it as a checkpoint. */
    @Override
    default void restore(DataInputStream in) throws IOException {
        Path root = checkpointDirectory();
        Path scratch;
        try {
            scratch = Files.createTempDirectory(Files.createDirectories(root), "packed-");
        } catch (IOException e) {
            throw StoreFullException.ifFull(root, e);
        }
        try {
            try {
                FileSnapshot.restore(in, scratch);
            } catch (IOException e) {
                throw StoreFullException.ifFull(root, e);
            }
            restoreCheckpoint(scratch);
        } finally {
            FileSnapshot.ofOwn(scratch).close();
        }
    }
}
