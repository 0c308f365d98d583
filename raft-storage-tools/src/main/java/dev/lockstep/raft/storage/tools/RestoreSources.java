package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.runtime.backup.RecoveredHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Opens the backups that a restore names, and checks them against the manifests beside them. */
final class RestoreSources {
    private static final Comparator<BackupReader> OLDEST_FIRST =
            Comparator.comparing((BackupReader backup) -> backup.header().last())
                    .thenComparingLong(backup -> backup.header().createdMillis())
                    .thenComparing(backup -> backup.header().node())
                    .thenComparingInt(BackupReader::checksum);

    private final Terminal terminal;
    private final List<Path> arguments;
    private final boolean allowIncomplete;
    private final SetCoverage coverage = new SetCoverage();

    /** The backups that the manifest of a named set records. */
    private final Set<BackupReader> ofSets = Collections.newSetFromMap(new IdentityHashMap<>());

    /**
     * @param arguments backup files, directories of backup sets, or manifests
     */
    RestoreSources(Terminal terminal, List<Path> arguments, boolean allowIncomplete) {
        this.terminal = terminal;
        this.arguments = arguments;
        this.allowIncomplete = allowIncomplete;
    }

    /**
     * Returns the verified backups, with only the newest of a group that several sets have.
     *
     * @throws RefusedException if they are only a part of a set or lack a group that a set names,
     *     unless that is allowed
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
        checkCoverage(backups);
        return newestOfEachGroup(backups);
    }

    /** Returns the newest backup of each given group, and reads no other group's file in a set. */
    List<BackupReader> open(Collection<GroupId> groups) throws IOException {
        List<BackupReader> backups = new ArrayList<>();
        for (Path argument : arguments) {
            Path directory = Files.isDirectory(argument) ? argument : directoryOf(argument);
            if (Files.isDirectory(argument) || argument.endsWith(BackupManifest.FILE)) {
                backups.addAll(openInSet(directory, groups));
            } else {
                backups.add(BackupReader.open(argument));
            }
        }
        backups.removeIf(backup -> !groups.contains(backup.header().group()));
        Set<GroupId> missing = new TreeSet<>(groups);
        backups.forEach(backup -> missing.remove(backup.header().group()));
        if (!missing.isEmpty()) {
            throw new RefusedException(
                    "there is no backup of "
                            + missing
                            + " in "
                            + arguments
                            + ". Nothing was changed. Name the group's file, or a set of a host that had the group.");
        }
        return newestOfEachGroup(backups);
    }

    private List<BackupReader> openInSet(Path directory, Collection<GroupId> groups)
            throws IOException {
        BackupManifest manifest =
                BackupManifest.existsIn(directory) ? BackupManifest.readFrom(directory) : null;
        List<BackupReader> backups = new ArrayList<>();
        for (GroupId group : groups) {
            Path file = BackupManifest.fileOf(directory, group);
            if (Files.exists(file)) {
                BackupReader backup = BackupReader.open(file);
                if (manifest != null && !manifest.lists(backup)) {
                    throw new RefusedException(
                            file
                                    + " is not the file that its set recorded. Nothing was"
                                    + " changed. To use it, name it instead of the set.");
                }
                backups.add(backup);
            }
        }
        ofSets.addAll(backups);
        return backups;
    }

    private void checkCoverage(List<BackupReader> backups) throws RefusedException {
        Map<String, String> lacking = coverage.report(terminal, backups);
        if (lacking.isEmpty()) {
            return;
        }
        String text =
                "the backups lack groups of the cluster: "
                        + String.join("; ", lacking.values())
                        + ". A group that is not restored starts empty when it is opened.";
        if (allowIncomplete) {
            terminal.print("Warning: %s", text);
            return;
        }
        throw new RefusedException(
                text
                        + " Nothing was changed. Also name a set of one of those hosts, or accept the"
                        + " loss with --allow-incomplete.");
    }

    /** Chooses each group's newest backup by its contents alone, so that all nodes agree. */
    private List<BackupReader> newestOfEachGroup(List<BackupReader> backups)
            throws RefusedException {
        Map<GroupId, List<BackupReader>> byGroup = new TreeMap<>();
        for (BackupReader backup : backups) {
            byGroup.computeIfAbsent(backup.header().group(), unused -> new ArrayList<>())
                    .add(backup);
        }
        List<BackupReader> chosen = new ArrayList<>();
        for (List<BackupReader> candidates : byGroup.values()) {
            BackupReader newest = Collections.max(candidates, OLDEST_FIRST);
            for (BackupReader other : candidates) {
                if (!other.equals(newest)) {
                    checkSuperseded(other, newest);
                }
            }
            chosen.add(newest);
        }
        Set<String> clusters = new TreeSet<>();
        chosen.forEach(backup -> clusters.add(backup.header().cluster().value()));
        if (clusters.size() > 1) {
            terminal.print("Warning: the backups are of different clusters: %s.", clusters);
        }
        return chosen;
    }

    private void checkSuperseded(BackupReader other, BackupReader newest) throws RefusedException {
        BackupHeader old = other.header();
        BackupHeader header = newest.header();
        String both =
                "%s and %s are both backups of group '%s'"
                        .formatted(other.file(), newest.file(), header.group());
        if (!ofSets.contains(other) || !ofSets.contains(newest)) {
            throw new RefusedException(
                    both + ". Nothing was changed. Specify one backup per group.");
        }
        if (!old.cluster().equals(header.cluster())
                || !(old.founding().equals(header.founding())
                        || RecoveredHistory.succeeds(header.founding(), old.founding()))) {
            throw new RefusedException(
                    ("%s, but of history %s in cluster %s and of history %s in cluster %s, so neither"
                                    + " has the other's writes. Nothing was changed. Name only sets of"
                                    + " the history that you want.")
                            .formatted(
                                    both,
                                    old.founding(),
                                    old.cluster(),
                                    header.founding(),
                                    header.cluster()));
        }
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
            if (named && !backups.isEmpty() && !allowIncomplete) {
                throw new RefusedException(
                        directory
                                + " has no manifest, so it may lack groups, which would start empty."
                                + " Nothing was changed. Copy the set again with its "
                                + BackupManifest.FILE
                                + ", name each backup file, or pass --allow-incomplete.");
            }
            if (!backups.isEmpty()) {
                terminal.print(
                        "Warning: %s has no manifest. A group that is missing below starts empty.",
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
            coverage.add(manifest);
            if (named) {
                backups.stream().filter(manifest::lists).forEach(ofSets::add);
            }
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
