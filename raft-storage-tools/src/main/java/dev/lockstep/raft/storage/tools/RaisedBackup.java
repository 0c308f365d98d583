package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.Renumbering;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupReader;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A backup and the positions at which it is restored.
 *
 * @param floor the amount by which the last index rises
 * @param termFloor the offset added to terms
 */
record RaisedBackup(BackupReader backup, long floor, long termFloor) {
    /** Takes the operator's offsets, or null for the defaults. */
    static RaisedBackup of(BackupReader backup, @Nullable Long givenIndex, @Nullable Long givenTerm)
            throws IOException {
        boolean jumps = backup.snapshot() != null;
        long floor =
                jumps || givenIndex != null
                        ? PositionFloor.ofIndex(backup.base().index(), givenIndex)
                        : RestoreCommand.DEFAULT_PADDING;
        if (!jumps && floor > RestoreCommand.MAX_PADDING) {
            throw new RefusedException(
                    backup.file()
                            + " has no snapshot, so raising its index requires "
                            + floor
                            + " no-op entries; the limit is "
                            + RestoreCommand.MAX_PADDING
                            + ". Nothing was changed. Restore with a lower --index-floor, "
                            + "start the cluster without clients, take a snapshot, export "
                            + "it, and restore that backup with the higher floor.");
        }
        return new RaisedBackup(
                backup, floor, PositionFloor.ofTerm(backup.header().term(), givenTerm));
    }

    BackupHeader header() {
        return backup.header();
    }

    /** Writes the group, and returns the position of its configuration entry. */
    LogPosition copy(ReplicaCopier copier, String auditText) throws IOException {
        boolean jumps = backup.snapshot() != null;
        return copier.copyAsNewGroup(
                backup,
                new Renumbering(backup.base(), jumps ? termFloor : 0, jumps ? floor : 0),
                term(),
                0,
                jumps ? 0 : floor,
                AuditRecord.now(auditText).text());
    }

    private long term() {
        return Math.addExact(header().term(), termFloor) + 1;
    }

    /** Names the file, and says where and when it was made. */
    String describe() {
        BackupHeader header = header();
        return "%s: group '%s' of cluster %s, made at %s by node %s, up to %s"
                .formatted(
                        backup.file(),
                        header.group(),
                        header.cluster(),
                        Instant.ofEpochMilli(header.createdMillis()),
                        header.node(),
                        header.last());
    }

    void printPositions(Terminal terminal) {
        terminal.print(
                "  The restored log will end after index %d, and the next term will "
                        + "be above %d. New fencing tokens exceed the old ones unless the old cluster "
                        + "reached these values. If it did, raise --index-floor or --term-floor.",
                Math.addExact(header().last().index(), floor), term());
    }
}
