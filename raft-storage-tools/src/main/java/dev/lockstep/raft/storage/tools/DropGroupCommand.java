package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Deletes some replicas of a stopped host in place, as {@code RaftHost.removeThoughMember} does.
 * Each removal is one record of the log, so an interrupted command leaves nothing to undo.
 */
final class DropGroupCommand {
    private final Path path;
    private final Terminal terminal;

    DropGroupCommand(Path path, Terminal terminal) {
        this.path = path;
        this.terminal = terminal;
    }

    void run(List<GroupId> named, boolean yes) throws IOException {
        HostIdentity identity;
        Path volume;
        List<GroupId> groups;
        MemberAdvice advice;
        try (DataDirectory directory = DataDirectory.shared(path)) {
            identity = directory.identity();
            volume = directory.snapshotVolume();
            groups = Groups.chosen(directory, named);
            advice = MemberAdvice.of(directory, groups);
            try (LogStore store = directory.open()) {
                for (GroupId group : groups) {
                    describe(group, store.replica(group));
                }
            }
        }
        terminal.print(
                "This will DELETE the log and snapshots of %s in %s. Other groups are unchanged. For"
                        + " a group that still counts on this replica, that equals a lost disk."
                        + " Continue only if the group serves from other hosts and you have checked"
                        + " its data.",
                groups, path);
        terminal.confirm(yes);
        FileStorage storage =
                FileStorage.in(path.toRealPath()).withSegmentBytes(NewDirectory.SEGMENT_BYTES);
        // The record comes first, so that no crash leaves a replica deleted without one.
        AuditRecord.now("dropped the replicas of " + groups + " in " + path).appendTo(path);
        try (LogStore store =
                (volume == null ? storage : storage.withSnapshotDirectory(volume))
                        .open(identity.cluster(), identity.node())) {
            for (GroupId group : groups) {
                store.remove(group);
            }
            store.sync();
        }
        terminal.print("Done. Start node %s from the same directory.", identity.node());
        advice.print(
                terminal,
                "To make it a member again, run 'lockstep members add "
                        + identity.node()
                        + " --group GROUP', with --witness for a witness.");
    }

    private void describe(GroupId group, RecoveredReplica replica) {
        Founding founding = replica.founding();
        Membership members = replica.membership();
        terminal.print(
                "group '%s': %s holds entries up to index %d of history %s",
                group,
                replica.id(),
                replica.lastIndex(),
                founding == null ? "none" : founding.uuid());
        if (members != null && members.replicas().equals(List.of(replica.id()))) {
            terminal.print(
                    "  This replica is THE ONLY MEMBER of that history, as after 'recover-group'. No"
                            + " other host has its data.");
        }
    }
}
