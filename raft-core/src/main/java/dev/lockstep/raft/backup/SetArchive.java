package dev.lockstep.raft.backup;

import dev.lockstep.raft.backup.StoredSet.State;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.backup.BackupSetLock;
import dev.lockstep.raft.runtime.files.PortableNames;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.PrivateFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One host's sets, and their retention. Sets are ordered by number, never by time. A set is deleted
 * only in favor of one that shares a group's history with it, so a cluster that was created again
 * under the same name leaves the old one's sets alone. An {@linkplain StoredSet#isAltered altered}
 * set is never deleted.
 */
final class SetArchive {
    private final Path volume;
    private final String name;

    SetArchive(Path volume, String name) {
        this.volume = volume;
        this.name = name;
    }

    /** Looks at the volume each time, because it may be mounted or replaced later. */
    private Path directory() {
        return PortableNames.resolve(volume, name, "", PortableNames.hasTwinIn(volume, name));
    }

    /** Creates this host's subdirectory if necessary, and excludes other writers. */
    Closeable lock() throws IOException {
        checkVolume();
        Path directory = directory();
        if (!Files.isDirectory(directory)) {
            PrivateFiles.createDirectory(directory);
            Directories.sync(volume);
        }
        if (!directory.equals(directory())) {
            return lock(); // a host whose name differs only in case has created it first
        }
        return BackupSetLock.acquire(directory);
    }

    /** Returns the newest good set that passes a test. */
    @Nullable StoredSet newestGood(Predicate<StoredSet> test) throws IOException {
        return list().stream()
                .filter(set -> set.state() == State.GOOD && test.test(set))
                .findFirst()
                .orElse(null);
    }

    /** Deletes what a crash has left, and names the next set. The caller holds the lock. */
    StoredSet next(Instant started) throws IOException {
        List<StoredSet> sets = list();
        for (StoredSet set : sets) {
            if (set.state() == State.UNFINISHED) {
                set.delete();
            }
        }
        long number = sets.isEmpty() ? 1 : sets.get(0).number() + 1;
        return new StoredSet(directory(), number, started, State.UNFINISHED);
    }

    /**
     * Deletes the sets that a new good set with these histories makes unnecessary. Of those, the
     * one with the most groups that the new set lacks stays: the host may have lost these groups.
     */
    void retain(int keep, Map<GroupId, UUID> histories) throws IOException {
        retain(list(), keep, histories);
    }

    /**
     * Repeats the retention that followed a set, because {@code keep} may be lower now. Later sets
     * are neither counted nor deleted: they are corrupt or incomplete, but have newer data.
     */
    void retainUpTo(StoredSet verified, int keep) throws IOException {
        List<StoredSet> sets =
                list().stream().filter(set -> set.number() <= verified.number()).toList();
        if (sets.size() > keep) {
            Closeable lock = lock();
            try (lock) {
                retain(sets, keep, verified.histories());
            }
        }
    }

    private static void retain(List<StoredSet> sets, int keep, Map<GroupId, UUID> histories)
            throws IOException {
        int kept = 0;
        List<StoredSet> expired = new ArrayList<>();
        StoredSet fullest = null;
        long mostLacking = 0;
        for (StoredSet set : sets) {
            if (set.sharesHistory(histories)) {
                if (set.state() != State.GOOD || kept == keep) {
                    if (set.isAltered()) {
                        continue;
                    }
                    expired.add(set);
                    long lacking = set.state() == State.GOOD ? set.countOutside(histories) : 0;
                    if (lacking > mostLacking) {
                        fullest = set;
                        mostLacking = lacking;
                    }
                } else if (set.hasAllFiles()) {
                    kept++;
                }
            } else if (set.hasNoBackups() && !set.isAltered()) { // its deletion was interrupted
                expired.add(set);
            }
        }
        expired.remove(fullest);
        deleteAll(expired);
    }

    /** Keeps a new incomplete set, and an earlier one only if it has the most groups. */
    void retainIncomplete(StoredSet newest, Map<GroupId, UUID> histories) throws IOException {
        List<StoredSet> sets = new ArrayList<>();
        StoredSet largest = newest;
        for (StoredSet set : list()) {
            if (set.state() == State.INCOMPLETE
                    && set.number() != newest.number()
                    && set.sharesHistory(histories)
                    && !set.isAltered()) {
                sets.add(set);
                largest = set.savedGroups().size() > largest.savedGroups().size() ? set : largest;
            }
        }
        sets.remove(largest);
        deleteAll(sets);
    }

    /** Continues after a failure, so that one protected set does not stop the retention. */
    private static void deleteAll(List<StoredSet> sets) throws IOException {
        IOException failure = null;
        for (StoredSet set : sets) {
            try {
                set.delete();
            } catch (IOException e) {
                failure = new IOException("cannot delete the old set " + set.path() + ": " + e, e);
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Returns the sets, newest first. */
    private List<StoredSet> list() throws IOException {
        checkVolume();
        Path directory = directory();
        if (Files.notExists(directory)) {
            return List.of();
        }
        return Directories.list(directory).stream()
                .flatMap(path -> StoredSet.parse(path).stream())
                .sorted(Comparator.comparingLong(StoredSet::number).reversed())
                .toList();
    }

    private void checkVolume() throws IOException {
        if (!Files.isDirectory(volume)) {
            throw new IOException(
                    volume + " is not a directory. No backup is taken. Mount or create it.");
        }
    }
}
