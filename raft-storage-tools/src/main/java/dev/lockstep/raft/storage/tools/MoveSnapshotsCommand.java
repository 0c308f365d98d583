package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.storage.StorageInspection;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Moves a directory's snapshots to a separate volume, to another one, or back. */
final class MoveSnapshotsCommand {
    private final DataDirectory directory;
    private final Terminal terminal;

    MoveSnapshotsCommand(DataDirectory directory, Terminal terminal) {
        this.directory = directory;
        this.terminal = terminal;
    }

    /**
     * @param to the new snapshot directory, or null for the data directory
     * @param lost whether to give up the present snapshot volume
     * @param claim whether this directory replaces the one that the volume belongs to
     */
    void run(@Nullable Path to, boolean lost, boolean claim, boolean yes) throws IOException {
        Path path = directory.path();
        Path target = (to == null ? path : to).toAbsolutePath();
        terminal.print(
                "Node %s will keep its snapshots in %s. If this command is interrupted, repeat it.",
                directory.identity().node(), target);
        if (!lost) {
            printSource(target);
        }
        if (to != null) {
            terminal.print("Before a downgrade, move them back with --back.");
        }
        if (lost) {
            terminal.print(
                    "THE SNAPSHOTS ON THE PRESENT VOLUME ARE GIVEN UP. Logs and votes are kept, and"
                            + " each replica fetches its state from another member. A group"
                            + " without such a member must be restored from a backup.");
        }
        if (claim) {
            terminal.print(
                    "%s takes over the volume. IF THE DIRECTORY THAT IT WAS COPIED FROM STILL"
                            + " EXISTS, NO HOST CAN START FROM THAT ONE AGAIN.",
                    path);
        }
        terminal.confirm(yes);
        if (claim) {
            StorageInspection.claimSnapshotVolume(path, target);
        } else {
            StorageInspection.moveSnapshots(path, to, lost);
        }
        AuditRecord.now(
                        (lost ? "gave up the snapshot volume for " : "moved snapshots to ")
                                + target)
                .appendTo(path);
        terminal.print(
                "Done. Start the host %s.",
                to == null
                        ? "without storage.snapshot-directory"
                        : "with storage.snapshot-directory=" + target);
    }

    private void printSource(Path target) throws IOException {
        Path source = directory.snapshotVolume();
        if (source != null && !source.equals(target)) {
            terminal.print(
                    "The snapshots were last in %s. A move deletes them there, unless %s is a copy"
                            + " and that volume belongs to the original. A volume that was last used"
                            + " by release 0.3 is left unchanged too: empty it once no host needs it.",
                    source, directory.path());
        }
    }
}
