package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.storage.StorageInspection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks a backup file or a backup set as a restore does. Streams each file and writes nothing. */
final class VerifyBackupCommand {
    private final Terminal terminal;
    private final List<BackupReader> intact = new ArrayList<>();
    private final SetCoverage coverage = new SetCoverage();
    private int problems;

    VerifyBackupCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    /** Returns whether a path names backups. A data directory may hold some, and still is none. */
    static boolean accepts(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return Files.isRegularFile(path);
        }
        return (BackupManifest.existsIn(path) || !BackupManifest.backupsIn(path).isEmpty())
                && !isDataDirectory(path);
    }

    /** Refuses {@code backup.directory}, or a host's directory in it, and names a set instead. */
    static void refuseParentOfSets(Path directory) throws IOException {
        if (isDataDirectory(directory)) {
            return;
        }
        Optional<Path> manifest;
        try (Stream<Path> found =
                Files.find(
                        directory, 3, (file, attributes) -> file.endsWith(BackupManifest.FILE))) {
            manifest = found.findFirst();
        } catch (UncheckedIOException e) {
            return; // the search only improves the message that the caller gives otherwise
        }
        if (manifest.isPresent()) {
            throw new RefusedException(
                    directory
                            + " contains backup sets, but is not one. Nothing was checked. Name"
                            + " one set, such as "
                            + manifest.get().getParent());
        }
    }

    private static boolean isDataDirectory(Path directory) throws IOException {
        return Files.exists(directory.resolve("identity"))
                || !StorageInspection.segments(OverlayDisk.of(directory)).isEmpty();
    }

    /**
     * Prints the report and returns whether everything is intact and complete.
     *
     * @param paths backup files, manifests, or the directories of sets
     * @param complete whether a group that only other hosts' sets have counts as a problem
     * @throws RefusedException if a file cannot be opened, which says nothing about its contents
     */
    boolean run(List<Path> paths, boolean complete) throws IOException {
        for (Path path : paths) {
            check(path);
        }
        Map<String, String> lacking = coverage.report(terminal, intact);
        for (String each : lacking.values()) {
            if (complete) {
                problem(each);
            } else {
                terminal.print(
                        "Warning: %s. A restore also needs a set of one of those hosts.", each);
            }
        }
        if (problems > 0) {
            terminal.print("problems found: %d", problems);
        } else if (lacking.isEmpty()) {
            terminal.print("no damage found");
        } else {
            terminal.print("no damage found, but these groups are missing: %s", lacking.keySet());
        }
        return problems == 0;
    }

    private void check(Path path) throws IOException {
        if (Files.isDirectory(path)) {
            checkSet(path);
        } else if (path.endsWith(BackupManifest.FILE)) {
            checkSet(Objects.requireNonNull(path.toAbsolutePath().getParent()));
        } else {
            checkFile(path);
        }
    }

    private void checkSet(Path directory) throws IOException {
        int before = intact.size();
        for (Path file : BackupManifest.backupsIn(directory)) {
            checkFile(file);
        }
        if (!BackupManifest.existsIn(directory)) {
            terminal.print(
                    "Warning: %s has no manifest. Check that no group is missing above.",
                    directory);
            return;
        }
        BackupManifest manifest;
        try {
            manifest = BackupManifest.readFrom(directory);
        } catch (IOException e) {
            failed(e);
            return;
        }
        coverage.add(manifest);
        for (String each : manifest.problems(intact.subList(before, intact.size()))) {
            problem(directory + " is not a complete backup set: " + each);
        }
        terminal.print("checked the manifest of %d groups", manifest.groups().size());
    }

    private void checkFile(Path file) throws RefusedException {
        BackupReader backup;
        try {
            backup = BackupReader.open(file);
        } catch (IOException e) {
            failed(e);
            return;
        }
        intact.add(backup);
        BackupHeader header = backup.header();
        terminal.print(
                "%s: group '%s' of cluster %s up to entry %s, taken on %s at %s, %d bytes"
                        + " uncompressed",
                file,
                header.group(),
                header.cluster(),
                header.last(),
                header.node(),
                Instant.ofEpochMilli(header.createdMillis()),
                backup.bytes());
    }

    private void failed(IOException cause) throws RefusedException {
        if (cause instanceof FileSystemException) {
            throw new RefusedException(
                    "cannot open a file ("
                            + cause
                            + "), so the backup was not verified. Check that the file exists and"
                            + " that you may read it.");
        }
        problem(cause.getMessage());
    }

    private void problem(@Nullable String what) {
        problems++;
        terminal.print("%s", what);
    }
}
