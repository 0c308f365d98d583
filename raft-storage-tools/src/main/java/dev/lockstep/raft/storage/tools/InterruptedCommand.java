package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Undoes what an interrupted command left of a {@link NewDirectory}. The staging directory keeps
 * hosts out, so it is deleted last, and these steps can be interrupted too.
 */
final class InterruptedCommand {
    /** The files that are moved up before the audit file and the identity. */
    private static final Pattern MOVED =
            Pattern.compile(
                    "(damaged-)?(wal|snap)-[0-9a-f]{16}[-.].*|fault-.*|peers|capabilities|snapshot-volume");

    private final Terminal terminal;
    private final Path target;
    private final @Nullable Path source;
    private final List<Path> leftovers;

    /**
     * @param source the directory that the command read, or null if it is unknown or there is none
     */
    InterruptedCommand(Terminal terminal, Path into, @Nullable Path source) throws IOException {
        this.terminal = terminal;
        this.target = NewDirectory.resolve(into);
        this.source = source;
        this.leftovers = StorageInspection.stagingLeftovers(target);
    }

    boolean exists() {
        return !leftovers.isEmpty();
    }

    /**
     * Prepares for the command to run again. An empty staging directory remains, so that no host
     * starts empty if this attempt fails too.
     *
     * @return false if only the staging directory was left to delete, so the command is done
     */
    boolean prepareRetry(boolean yes) throws IOException {
        if (!exists()) {
            return true;
        }
        if (isComplete()) {
            discard(yes);
            return false;
        }
        if (holdsHost()) {
            throw new RefusedException(
                    "a host has used "
                            + target
                            + " since a command left "
                            + leftovers.get(0)
                            + ". Nothing was changed. To repeat the command, first move the host's"
                            + " files away. To keep them, run 'discard' on that directory.");
        }
        undo(yes);
        Path staging = NewDirectory.createStaging(target);
        for (Path leftover : leftovers) {
            if (!leftover.equals(staging)) {
                delete(leftover);
            }
        }
        return true;
    }

    /** Deletes the leftovers, and keeps the data of any host that has used the target. */
    void discard(boolean yes) throws IOException {
        if (isComplete()) {
            terminal.print("The interrupted command had completed %s. Start the host.", target);
        } else {
            undo(yes);
        }
        for (Path leftover : leftovers) {
            delete(leftover);
        }
    }

    private boolean isComplete() throws IOException {
        return leftovers.equals(List.of(NewDirectory.unfinished(target)))
                && Directories.list(leftovers.get(0)).isEmpty()
                && has(target, NewDirectory.IDENTITY)
                && has(target, AuditRecord.FILE);
    }

    private boolean holdsHost() {
        return has(target, NewDirectory.IDENTITY) || has(target, NewDirectory.RETIRED);
    }

    private void undo(boolean yes) throws IOException {
        terminal.print("An interrupted command left %s. Its result will be deleted.", leftovers);
        terminal.confirm(yes);
        for (Path leftover : leftovers) {
            Closeable lock = DataDirectory.exclusive(leftover); // refuses a command that still runs
            try (lock) {
                undo(leftover);
            }
            Files.delete(leftover.resolve("lock"));
        }
    }

    private void undo(Path staging) throws IOException {
        // The audit record is written when the result is complete, and the identity is moved last.
        boolean movingUp = target.equals(staging.getParent()) && !holdsHost();
        Path audit =
                (movingUp && !has(staging, AuditRecord.FILE) ? target : staging)
                        .resolve(AuditRecord.FILE);
        if (has(staging, NewDirectory.IDENTITY) && Files.exists(audit)) {
            reinstateSource(lastLine(audit));
            if (movingUp) {
                deleteMovedFiles();
            }
        }
        // The identity goes first: the rest must never pass for a complete directory.
        Files.deleteIfExists(staging.resolve(NewDirectory.IDENTITY));
        Directories.sync(staging);
        for (Path file : Directories.list(staging)) {
            if (!StorageInspection.isLock(file)) {
                Files.delete(file);
            }
        }
    }

    /** Both directories end their audit files with one record only if this command retired it. */
    private void reinstateSource(String record) throws IOException {
        if (source == null) {
            terminal.print(
                    "If the command was recover, cut or rescue and has retired its source, rename"
                            + " '%s' there back to '%s'.",
                    NewDirectory.RETIRED, NewDirectory.IDENTITY);
        } else if (!has(source, NewDirectory.IDENTITY)
                && has(source, NewDirectory.RETIRED)
                && lastLine(source.resolve(AuditRecord.FILE)).equals(record)) {
            Files.move(
                    source.resolve(NewDirectory.RETIRED),
                    source.resolve(NewDirectory.IDENTITY),
                    StandardCopyOption.ATOMIC_MOVE);
            Directories.sync(source);
            terminal.print("%s is no longer retired.", source);
        }
    }

    private void deleteMovedFiles() throws IOException {
        Closeable lock = DataDirectory.exclusive(target);
        try (lock) {
            // The audit file shows that files were moved, so it is deleted last.
            for (Path file : Directories.list(target)) {
                if (wasMoved(file)) {
                    Files.delete(file);
                }
            }
            Directories.sync(target);
            Files.deleteIfExists(target.resolve(AuditRecord.FILE));
            Directories.sync(target);
        }
    }

    /** Spares other files, such as a backup that was put there since. Rescue copies any name. */
    private boolean wasMoved(Path file) {
        String name = String.valueOf(file.getFileName());
        boolean copied = source != null && Files.isRegularFile(source.resolve(name));
        return MOVED.matcher(name).matches()
                || (copied && !name.equals(AuditRecord.FILE) && !StorageInspection.isLock(file));
    }

    private static String lastLine(Path file) throws IOException {
        String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip();
        return text.substring(text.lastIndexOf('\n') + 1);
    }

    private static void delete(Path staging) throws IOException {
        Files.delete(staging);
        NewDirectory.syncParentOf(staging);
    }

    private static boolean has(Path directory, String name) {
        return Files.exists(directory.resolve(name));
    }
}
