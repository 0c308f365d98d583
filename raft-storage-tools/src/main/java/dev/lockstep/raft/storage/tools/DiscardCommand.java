package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.storage.StorageInspection;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Gives up an interrupted command, so that hosts no longer refuse its directory. */
final class DiscardCommand {
    private final Path path;
    private final Terminal terminal;

    DiscardCommand(Path path, Terminal terminal) {
        this.path = path;
        this.terminal = terminal;
    }

    /**
     * @param source the directory that the interrupted command read, or null
     */
    void run(@Nullable Path source, boolean yes) throws IOException {
        InterruptedCommand interrupted = new InterruptedCommand(terminal, path, source);
        if (interrupted.exists()) {
            Closeable lock = source == null ? () -> {} : DataDirectory.forRescue(source, terminal);
            try (lock) {
                interrupted.discard(yes);
            }
            terminal.print(
                    Files.exists(path.resolve(NewDirectory.IDENTITY))
                            ? "Done. The host's data in %s is unchanged."
                            : "Done. A HOST THAT STARTS FROM %s NOW HAS NO DATA.",
                    path);
            if (source != null && Files.exists(source.resolve(NewDirectory.IDENTITY))) {
                terminal.print("The source %s is intact, and a host can start from it.", source);
            }
        } else if (Files.isDirectory(path)
                && StorageInspection.hasUnfinishedMove(OverlayDisk.of(path))) {
            // A move to the present place deletes the snapshots everywhere else.
            try (DataDirectory directory = DataDirectory.exclusive(path)) {
                new MoveSnapshotsCommand(directory, terminal)
                        .run(directory.snapshotVolume(), false, false, yes);
            }
        } else {
            terminal.print("%s has no unfinished command. Nothing was changed.", path);
        }
    }
}
