package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.BackupReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** Opens the backups that a restore names, and checks them against the manifests beside them. */
final class RestoreSources {
    private final Terminal terminal;
    private final List<Path> arguments;
    private final boolean allowIncomplete;

    /**
     * @param arguments backup files, directories of backup sets, or manifests
     */
    RestoreSources(Terminal terminal, List<Path> arguments, boolean allowIncomplete) {
        this.terminal = terminal;
        this.arguments = arguments;
        this.allowIncomplete = allowIncomplete;
    }

    /**
     * Returns the verified backups.
     *
     * @throws RefusedException if they are only a part of a set, unless that is allowed
     */
    List<BackupReader> open() throws IOException {
        List<BackupReader> backups = new ArrayList<>();
        Map<Path, List<BackupReader>> byDirectory = new TreeMap<>();
        Set<Path> namedSets = new HashSet<>();
        for (Path argument : arguments) {
            boolean whole = Files.isDirectory(argument);
            Path directory = whole ? argument.toRealPath() : directoryOf(argument);
            List<BackupReader> found =
                    byDirectory.computeIfAbsent(directory, unused -> new ArrayList<>());
            if (whole || argument.endsWith(BackupManifest.FILE)) {
                namedSets.add(directory);
            } else {
                BackupReader backup = BackupReader.open(argument);
                found.add(backup);
                backups.add(backup);
            }
            if (whole) {
                for (Path file : BackupManifest.backupsIn(argument)) {
                    BackupReader backup = BackupReader.open(file);
                    found.add(backup);
                    backups.add(backup);
                }
            }
        }
        for (Map.Entry<Path, List<BackupReader>> each : byDirectory.entrySet()) {
            check(each.getKey(), each.getValue(), namedSets.contains(each.getKey()));
        }
        if (backups.isEmpty()) {
            throw new RefusedException(
                    "there is no backup in "
                            + arguments.get(0)
                            + ". Nothing was changed. Name backup files, or a directory that has them as "
                            + arguments.get(0)
                            + "/*.backup");
        }
        return backups;
    }

    private static Path directoryOf(Path file) throws IOException {
        Path parent = Objects.requireNonNull(file.toAbsolutePath().getParent());
        if (!Files.exists(file)) {
            throw new RefusedException(file + " does not exist. Nothing was changed.");
        }
        return parent.toRealPath();
    }

    private void check(Path directory, List<BackupReader> backups, boolean named)
            throws IOException {
        if (!BackupManifest.existsIn(directory)) {
            if (backups.size() > 1 || (named && !backups.isEmpty())) {
                terminal.print(
                        "Warning: %s has no manifest. Check that no group is missing below.",
                        directory);
            }
            return;
        }
        BackupManifest manifest;
        try {
            manifest = BackupManifest.readFrom(directory);
        } catch (IOException e) {
            refuseUnlessAllowed(directory, List.of(String.valueOf(e.getMessage())));
            return;
        }
        // The backup of an unrelated group may share the directory with a set.
        if (named
                || backups.stream()
                        .anyMatch(each -> manifest.groups().contains(each.header().group()))) {
            manifest.warnings()
                    .forEach(each -> terminal.print("Warning from the backup: %s.", each));
            refuseUnlessAllowed(directory, manifest.problems(backups));
        }
    }

    private void refuseUnlessAllowed(Path directory, List<String> problems)
            throws RefusedException {
        if (problems.isEmpty()) {
            return;
        }
        String text =
                "this is not the complete backup set in "
                        + directory
                        + ": "
                        + String.join("; ", problems)
                        + ". A group that is not restored starts empty when it is opened.";
        if (!allowIncomplete) {
            throw new RefusedException(
                    text
                            + " Nothing was changed. Restore a complete set, or accept the loss"
                            + " with --allow-incomplete.");
        }
        terminal.print("Warning: %s", text);
    }
}
