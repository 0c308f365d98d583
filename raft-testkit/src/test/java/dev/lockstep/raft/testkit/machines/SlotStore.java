package dev.lockstep.raft.testkit.machines;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.FileSnapshot;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/**
 * A store of immutable files that outlives its host. A command replaces a file and reuses its name
 * and size.
 */
public class SlotStore implements DurableStateMachine {
    public static final int SLOTS = 8;
    public final Path root;
    public int copies;
    public int syncs;
    public boolean isSynced;
    public boolean failsToRestore;
    private final Path live;
    private final int fileBytes;
    private List<Note> notes = List.of();

    public SlotStore(Path root, int fileBytes) throws IOException {
        this.root = root;
        this.live = Files.createDirectories(root.resolve("live"));
        this.fileBytes = fileBytes;
    }

    /** The same store with checkpoints. */
    public static final class WithCheckpoints extends SlotStore implements CheckpointStateMachine {
        public int unpacked;

        public WithCheckpoints(Path root, int fileBytes) throws IOException {
            super(root, fileBytes);
        }

        @Override
        public Path checkpointDirectory() {
            return root.resolve("checkpoints");
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            unpacked++;
            super.restore(in);
        }
    }

    @Override
    public List<Note> open() {
        return notes;
    }

    @Override
    public boolean hasExistingData() {
        return false;
    }

    @Override
    public Payload apply(Command command) {
        long seed = command.payload().asLong();
        byte[] contents = new byte[fileBytes];
        new SplittableRandom(seed).nextBytes(contents);
        try {
            Path file = live.resolve("slot" + seed % SLOTS);
            Files.deleteIfExists(file);
            Files.write(file, contents);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Payload.EMPTY;
    }

    /** Returns a checksum of the state. */
    @Override
    public Payload query(Payload query) {
        CRC32C checksum = new CRC32C();
        try {
            for (Path file : Directories.list(live)) {
                checksum.update(Files.readAllBytes(file));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Payload.of(checksum.getValue());
    }

    @Override
    public void commit(List<Note> changed) {
        notes = List.copyOf(changed);
        isSynced = false;
    }

    @Override
    public void sync() {
        syncs++;
        isSynced = true;
    }

    @Override
    public void clear() throws IOException {
        notes = List.of();
        for (Path file : Directories.list(live)) {
            Files.delete(file);
        }
    }

    public void checkpoint(Path target) throws IOException {
        copies++;
        link(live, Files.createDirectories(target.resolve("data")));
        Files.createFile(target.resolve("empty"));
    }

    public void restoreCheckpoint(Path source) throws IOException {
        if (failsToRestore) {
            throw new IOException("stopped before the restore");
        }
        clear();
        link(source.resolve("data"), live);
    }

    private static void link(Path from, Path to) throws IOException {
        for (Path file : Directories.list(from)) {
            Files.createLink(to.resolve(file.getFileName()), file);
        }
    }

    @Override
    public SnapshotSource snapshot() {
        Path copy = root.resolve("copy" + copies);
        try {
            checkpoint(copy);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return FileSnapshot.ofOwn(copy);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        Path copy = Files.createTempDirectory(root, "restored");
        FileSnapshot.restore(in, copy);
        restoreCheckpoint(copy);
    }
}
