package dev.lockstep.raft.node;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.backup.BackupFile;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupJournal;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.BackupManifest.Fingerprint;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.runtime.backup.BackupSetLock;
import dev.lockstep.raft.runtime.backup.Gzip;
import dev.lockstep.raft.runtime.backup.SpaceGuard;
import dev.lockstep.raft.runtime.files.PortableNames;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes the backups of several groups to a directory, with a manifest that tells a restore whether
 * all of them are there. {@link #open} a set, {@link #save} each of its {@link #missing} groups and
 * {@link #complete} it. A set that was not completed, for whatever reason, can be opened again.
 *
 * <p>The manifest names every group before the first file is written, and its journal records each
 * file before that file gets its name. So a file that neither records is never part of the set.
 *
 * <p>All methods may block. Thread-safe: different groups can be saved concurrently.
 */
public final class BackupSet implements Closeable {
    private final Path directory;
    private final ClusterId cluster;
    private final BackupSetLock lock;
    private final SpaceGuard space;
    private final NavigableSet<GroupId> groups;
    private final Map<GroupId, Fingerprint> recorded = new TreeMap<>();
    private final Map<GroupId, BackupReader> kept = new TreeMap<>();
    private final NavigableSet<GroupId> missing = new TreeSet<>();
    private final Set<String> warnings = new LinkedHashSet<>();
    private final Set<GroupId> saving = new HashSet<>();

    /** The folded names that several groups share. Does not change after {@link #load}. */
    private final Set<String> twins = ConcurrentHashMap.newKeySet();

    private BackupJournal journal;
    private boolean sourceConfirmed;
    private boolean closed;

    private BackupSet(
            Path directory, ClusterId cluster, Collection<GroupId> groups, BackupSetLock lock) {
        this.directory = directory;
        this.cluster = cluster;
        this.groups = new TreeSet<>(groups);
        this.lock = lock;
        space = new SpaceGuard(directory);
        journal = new BackupJournal(directory);
    }

    /**
     * Starts a set, or resumes the incomplete one in the directory and verifies its files.
     *
     * @param directory the set's directory, which is created if necessary
     * @param groups the groups to save, in addition to those of a resumed set
     * @throws IOException if the directory is being written, has a set of another cluster or a
     *     complete set with one of the groups, or has a file of a group that is not the set's
     */
    public static BackupSet open(Path directory, ClusterId cluster, Collection<GroupId> groups)
            throws IOException {
        createDurably(directory.toAbsolutePath());
        BackupSetLock lock = BackupSetLock.acquire(directory);
        try {
            BackupSet set = new BackupSet(directory, cluster, groups, lock);
            set.load();
            return set;
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /**
     * Reads a whole set, and checks it as a restore does.
     *
     * @return the backups, sorted by file name
     * @throws IOException if the set has no valid manifest or is incomplete, or if a file is
     *     corrupt, missing or not the set's
     */
    public static List<BackupInfo> verify(Path directory) throws IOException {
        BackupManifest manifest = BackupManifest.readFrom(directory);
        List<BackupReader> backups = new ArrayList<>();
        for (Path file : BackupManifest.backupsIn(directory)) {
            backups.add(BackupReader.open(file));
        }
        List<String> problems = manifest.problems(backups);
        if (!problems.isEmpty()) {
            throw new IOException(
                    directory + " is not a complete backup set: " + String.join("; ", problems));
        }
        return describe(backups);
    }

    /** Returns the backups that earlier runs have saved, sorted by group. */
    public synchronized List<BackupInfo> kept() {
        return describe(kept.values());
    }

    /** Returns the groups that have yet to be saved, sorted. */
    public synchronized List<GroupId> missing() {
        return List.copyOf(missing);
    }

    /**
     * Returns the path of a group's backup: {@code GROUP.backup}, or an escaped name if that one
     * would not work on Windows or macOS.
     */
    public Path file(GroupId group) {
        boolean hasTwin = twins.contains(PortableNames.fold(group.name()));
        return PortableNames.resolve(directory, group.name(), BackupManifest.SUFFIX, hasTwin);
    }

    /**
     * Checks that the {@link #kept} backups are of the running cluster, and not of an earlier one
     * with the same name. If there are any, the set cannot be changed until this returns true.
     *
     * @param current a new backup of one of the kept groups, of which only the start is read; the
     *     caller closes the stream
     * @return whether the group has the same history as its kept backup
     * @throws IOException if the stream is not such a backup
     */
    public synchronized boolean confirmSource(InputStream current) throws IOException {
        checkOpen();
        BackupHeader header = BackupReader.peek(current);
        BackupReader earlier = kept.get(header.group());
        if (earlier == null) {
            throw new IOException("the set has no earlier backup of group " + header.group());
        }
        sourceConfirmed =
                header.cluster().equals(cluster)
                        && header.founding().equals(earlier.header().founding());
        if (sourceConfirmed) {
            writeManifest(false);
        }
        return sourceConfirmed;
    }

    /**
     * Stores the backup of a missing group, with the guarantees of {@link Backup#save}. After a
     * failure the group is still missing, and can be saved from another source.
     *
     * @param in a plain or compressed backup; the caller closes the stream
     * @param gzip whether to compress the file
     * @throws IOException if I/O fails, or the backup is corrupt or of another group or cluster
     * @throws IllegalStateException if the group is not missing or is being saved, or the source is
     *     not confirmed
     */
    public BackupInfo save(GroupId group, InputStream in, boolean gzip) throws IOException {
        startSaving(group);
        boolean stored = false;
        try {
            BackupFile.Saved saved =
                    BackupFile.create(
                            file(group),
                            out -> Gzip.copy(Gzip.decode(in), space.watch(in, out, gzip), gzip),
                            verified -> record(group, verified));
            stored = true;
            return BackupInfo.of(saved.header(), saved.bytes());
        } finally {
            finishSaving(group, stored);
        }
    }

    private synchronized void startSaving(GroupId group) {
        checkWritable();
        if (!missing.contains(group)) {
            throw new IllegalStateException("group " + group + " is not missing from this set");
        }
        if (!saving.add(group)) {
            throw new IllegalStateException("group " + group + " is already being saved");
        }
    }

    private synchronized void finishSaving(GroupId group, boolean stored) {
        saving.remove(group);
        if (stored) {
            missing.remove(group);
        }
    }

    /**
     * Takes a missing group out of the set, which can then be completed without it. A restore warns
     * of it. Has no effect on any other group, or on one that is being saved.
     */
    public synchronized void leaveOut(GroupId group) {
        checkOpen();
        if (!saving.contains(group) && missing.remove(group)) {
            groups.remove(group);
            recorded.remove(group);
            warnings.add("group " + group + " was not saved and has been left out");
        }
    }

    /**
     * Marks the set as complete, durably.
     *
     * @param warnings the reasons why the cluster may have further groups; a restore prints them
     * @throws IllegalStateException if a group is missing, the set is empty, or the source is not
     *     confirmed
     */
    public synchronized void complete(List<String> warnings) throws IOException {
        checkWritable();
        if (!missing.isEmpty()) {
            throw new IllegalStateException("these groups have not been saved: " + missing);
        }
        if (groups.isEmpty()) {
            throw new IllegalStateException("a backup set needs at least one group");
        }
        this.warnings.addAll(warnings);
        writeManifest(true);
    }

    /** Lets others open the set. Closing again has no effect. */
    @Override
    public synchronized void close() throws IOException {
        if (!closed) {
            closed = true;
            lock.close();
        }
    }

    private void load() throws IOException {
        BackupManifest earlier =
                BackupManifest.existsIn(directory) ? BackupManifest.readFrom(directory) : null;
        // Once its files have been moved away, a set no longer occupies the directory.
        if (earlier != null
                && (earlier.complete() || !earlier.cluster().equals(cluster))
                && earlier.groups().stream()
                        .noneMatch(
                                group -> Files.exists(BackupManifest.fileOf(directory, group)))) {
            earlier = null;
        }
        if (earlier != null) {
            if (!earlier.cluster().equals(cluster)) {
                throw refusal(directory + " has a backup set of cluster " + earlier.cluster());
            }
            if (earlier.complete() && groups.stream().anyMatch(earlier.groups()::contains)) {
                throw refusal("a complete backup set already exists in " + directory);
            }
            groups.addAll(earlier.groups());
            warnings.addAll(earlier.warnings());
            BackupFile.deleteUnfinished(directory, earlier.groups());
        }
        findTwins();
        for (GroupId group : groups) {
            Path file = file(group);
            if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                missing.add(group);
                continue;
            }
            if (earlier == null) {
                throw refusal(file + " already exists");
            }
            BackupReader backup = openKept(file);
            if (!backup.header().group().equals(group) || !earlier.lists(backup)) {
                throw refusal(file + " already exists, and is not a file of this set");
            }
            kept.put(group, backup);
            recorded.put(group, Fingerprint.of(backup));
        }
        if (kept.isEmpty()) {
            sourceConfirmed = true;
            writeManifest(false);
        }
    }

    private void findTwins() {
        Set<String> seen = new HashSet<>();
        for (GroupId group : groups) {
            String folded = PortableNames.fold(group.name());
            if (!seen.add(folded)) {
                twins.add(folded);
            }
        }
    }

    private static BackupReader openKept(Path file) throws IOException {
        try {
            return BackupReader.open(file);
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + " Move " + file + " away to save its group again.", e);
        }
    }

    private synchronized void record(GroupId group, BackupReader backup) throws IOException {
        checkOpen();
        BackupHeader header = backup.header();
        if (!header.group().equals(group) || !header.cluster().equals(cluster)) {
            throw new IOException(
                    "received a backup of group %s of cluster %s instead of group %s of cluster %s"
                            .formatted(header.group(), header.cluster(), group, cluster));
        }
        recorded.put(group, Fingerprint.of(backup));
        journal.append(group, Fingerprint.of(backup));
    }

    private void writeManifest(boolean complete) throws IOException {
        journal = new BackupJournal(directory);
        new BackupManifest(cluster, groups, recorded, List.copyOf(warnings), complete)
                .writeTo(directory);
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("this backup set is closed");
        }
    }

    private void checkWritable() {
        checkOpen();
        if (!sourceConfirmed) {
            throw new IllegalStateException(
                    "the set has backups of an earlier run; call confirmSource first");
        }
    }

    private static IOException refusal(String reason) {
        return new IOException(reason + ". Nothing was saved. Choose a new directory.");
    }

    private static List<BackupInfo> describe(Collection<BackupReader> backups) {
        return backups.stream().map(each -> BackupInfo.of(each.header(), each.bytes())).toList();
    }

    private static void createDurably(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Path parent = Objects.requireNonNull(directory.getParent());
            createDurably(parent);
            PrivateFiles.createDirectory(directory);
            Directories.sync(parent);
        }
    }
}
