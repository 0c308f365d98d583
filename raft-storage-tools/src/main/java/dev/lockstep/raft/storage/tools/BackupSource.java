package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.BackupReader;
import dev.lockstep.raft.runtime.backup.EntryCursor;
import dev.lockstep.raft.spi.Note;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Supplies a replay from a verified backup. */
final class BackupSource implements ReplaySource {
    private final BackupReader backup;

    private BackupSource(BackupReader backup) {
        this.backup = backup;
    }

    static BackupSource ofFile(Path file, GroupId group) throws IOException {
        BackupReader backup = BackupReader.open(file);
        if (!backup.header().group().equals(group)) {
            throw noSuchGroup(file, group, List.of(backup.header().group()));
        }
        return new BackupSource(backup);
    }

    static BackupSource ofSet(Path directory, GroupId group) throws IOException {
        Path file = BackupManifest.fileOf(directory, group);
        if (Files.exists(file)) {
            return ofFile(file, group);
        }
        List<GroupId> found = new ArrayList<>();
        for (Path other : BackupManifest.backupsIn(directory)) {
            try (InputStream in = Files.newInputStream(other)) {
                found.add(BackupReader.peek(in).group());
            }
        }
        if (found.contains(group)) {
            throw new RefusedException(
                    file + " does not exist. Name the file with the backup of '" + group + "'.");
        }
        throw noSuchGroup(directory, group, found);
    }

    private static RefusedException noSuchGroup(Path path, GroupId group, List<GroupId> found) {
        return new RefusedException(
                path + " contains no group '" + group + "'; its groups are " + found + ".");
    }

    @Override
    public NavigableSet<Long> starts() {
        return new TreeSet<>(List.of(backup.base().index()));
    }

    @Override
    public long baseIndex() {
        return backup.base().index();
    }

    @Override
    public AppliedState stateOfStore(List<Note> notes) throws IOException {
        throw new RefusedException(
                "the store of this durable state machine belongs to a replica, and restoring the"
                        + " backup would overwrite it. Nothing was changed. Use an empty store.");
    }

    @Override
    public long lastIndex() {
        return backup.header().last().index();
    }

    /** An online backup has only committed entries, but an export has the same format. */
    @Override
    public long committedIndex() {
        return backup.base().index();
    }

    @Override
    public InputStream openSnapshot(long index) throws IOException {
        return backup.openSnapshot();
    }

    @Override
    public EntryCursor entriesAfter(long index) throws IOException {
        return backup.openEntries();
    }

    @Override
    public void close() {}
}
