package dev.lockstep.raft.backup;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.node.BackupSet;
import dev.lockstep.raft.runtime.backup.BackupFile;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupJournal;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.runtime.backup.BackupSetLock;
import dev.lockstep.raft.runtime.files.BusyFiles;
import dev.lockstep.raft.spi.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A scheduled set's directory, named {@code NUMBER-TIME} with a suffix unless it is good. */
record StoredSet(Path parent, long number, Instant started, State state) {
    private static final Pattern NAME = Pattern.compile("(\\d{8,18})-(\\d{8}T[\\d.]{10}Z).*");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    /** The files of a set besides its backups, in the order of their deletion. */
    private static final List<String> METADATA =
            List.of(
                    BackupJournal.FILE,
                    BackupSetLock.FILE,
                    BackupManifest.FILE + ".unfinished",
                    BackupManifest.FILE);

    enum State {
        /** Being written, or left by a crash. */
        UNFINISHED(".unfinished"),
        /** Lacks some groups. */
        INCOMPLETE(".incomplete"),
        GOOD("");

        private final String suffix;

        State(String suffix) {
            this.suffix = suffix;
        }
    }

    /** Returns the set at a path, or empty if a schedule would not have created that path. */
    static Optional<StoredSet> parse(Path path) {
        Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
        if (!name.matches() || !Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            return Optional.empty();
        }
        try {
            Path parent = Objects.requireNonNull(path.getParent());
            Instant started = TIME.parse(name.group(2), Instant::from);
            return List.of(State.values()).stream()
                    .map(
                            state ->
                                    new StoredSet(
                                            parent, Long.parseLong(name.group(1)), started, state))
                    .filter(set -> set.path().equals(path))
                    .findFirst();
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    /** Reads the history of the group in a backup file. */
    static UUID historyOf(Path file) throws IOException {
        return headerOf(file).founding();
    }

    private static BackupHeader headerOf(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return BackupReader.peek(in);
        }
    }

    Path path() {
        return parent.resolve(
                String.format(
                        Locale.ROOT, "%08d-%s%s", number, TIME.format(started), state.suffix));
    }

    /** Changes the state atomically and durably. */
    StoredSet renameTo(State next) throws IOException {
        StoredSet renamed = new StoredSet(parent, number, started, next);
        BusyFiles.rename(path(), renamed.path());
        Directories.sync(parent);
        return renamed;
    }

    boolean exists() {
        return BackupManifest.existsIn(path()) || isAltered();
    }

    /** Returns the groups that the manifest records, or none if it is unreadable. */
    Set<GroupId> savedGroups() {
        try {
            return BackupManifest.readFrom(path()).saved().keySet();
        } catch (IOException e) {
            return Set.of();
        }
    }

    boolean hasAllFiles() {
        Set<GroupId> groups = savedGroups();
        return !groups.isEmpty() && groups.stream().allMatch(group -> Files.exists(file(group)));
    }

    boolean hasNoBackups() {
        try {
            return BackupManifest.backupsIn(path()).isEmpty();
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Returns whether another program has replaced one of the set's files, as encryption or
     * archiving does, under the same name or another. A file that is merely missing is no
     * alteration: an interrupted deletion leaves that.
     */
    boolean isAltered() {
        Map<GroupId, BackupManifest.Fingerprint> saved;
        try {
            saved = BackupManifest.readFrom(path()).saved();
        } catch (IOException e) {
            return hasFilesBesides(Set.of());
        }
        boolean lacksFile = false;
        for (Map.Entry<GroupId, BackupManifest.Fingerprint> each : saved.entrySet()) {
            Path file = file(each.getKey());
            if (Files.notExists(file, LinkOption.NOFOLLOW_LINKS)) {
                lacksFile = true;
            } else if (!isOriginal(file, each.getValue())) {
                return true;
            }
        }
        return lacksFile && hasFilesBesides(saved.keySet());
    }

    private static boolean isOriginal(Path file, BackupManifest.Fingerprint recorded) {
        try {
            return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                    && headerOf(file).createdMillis() == recorded.createdMillis();
        } catch (IOException e) {
            return false;
        }
    }

    private boolean hasFilesBesides(Set<GroupId> groups) {
        Set<Path> own = new HashSet<>();
        groups.forEach(group -> own.add(file(group)));
        METADATA.forEach(name -> own.add(path().resolve(name)));
        try {
            return !own.containsAll(Directories.list(path()));
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the history of each saved group. */
    Map<GroupId, UUID> histories() throws IOException {
        Map<GroupId, UUID> histories = new HashMap<>();
        for (GroupId group : savedGroups()) {
            histories.put(group, historyOf(file(group)));
        }
        return histories;
    }

    /** Reads the whole set, and returns whether a restore would accept it. */
    boolean verifies() {
        try {
            return !BackupSet.verify(path()).isEmpty();
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns whether any group of this set has the given history. */
    boolean sharesHistory(Map<GroupId, UUID> histories) {
        return savedGroups().stream()
                .anyMatch(
                        group -> histories.containsKey(group) && has(group, histories.get(group)));
    }

    /** Counts the groups that this set has a file of, but not with one of the given histories. */
    long countOutside(Map<GroupId, UUID> histories) {
        return savedGroups().stream()
                .filter(group -> Files.exists(file(group)))
                .filter(group -> !histories.containsKey(group) || !has(group, histories.get(group)))
                .count();
    }

    private boolean has(GroupId group, UUID history) {
        try {
            return historyOf(file(group)).equals(history);
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Deletes the set's own files, and the directory if no others are in it. The manifest goes
     * after the backups, so that a restore refuses a set whose deletion was interrupted.
     */
    void delete() throws IOException {
        Path directory = path();
        if (!Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Set<GroupId> groups;
        try {
            groups = BackupManifest.readFrom(directory).groups();
        } catch (IOException e) {
            if (!hasNoBackups()) {
                return; // nothing shows that these files are the set's
            }
            groups = Set.of();
        }
        BackupFile.deleteUnfinished(directory, groups);
        for (GroupId group : groups) {
            BusyFiles.deleteIfExists(file(group));
        }
        for (String name : METADATA) {
            BusyFiles.deleteIfExists(directory.resolve(name));
        }
        if (Directories.list(directory).isEmpty()) {
            Files.delete(directory);
        }
    }

    private Path file(GroupId group) {
        return BackupManifest.fileOf(path(), group);
    }
}
