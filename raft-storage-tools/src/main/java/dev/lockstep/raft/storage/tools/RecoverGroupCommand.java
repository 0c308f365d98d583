package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.Renumbering;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.runtime.backup.RecoveredHistory;
import dev.lockstep.raft.runtime.backup.ReplicaData;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Copies a directory and starts a new history of the groups that have lost their quorum. The
 * cluster keeps its name, and the host's other replicas keep their incarnations, votes and entries.
 *
 * <p>The handshake does not keep the former members out, so the history's UUID marks it as the
 * successor of theirs, and its log does not mention them. Indexes are raised with no-op entries,
 * because a state machine's own store refers to the positions that the log has now.
 */
final class RecoverGroupCommand {
    private final DataDirectory directory;
    private final Terminal terminal;
    private final Path into;

    RecoverGroupCommand(DataDirectory directory, Terminal terminal, Path into) {
        this.directory = directory;
        this.terminal = terminal;
        this.into = into;
    }

    /**
     * @param padding the number of no-op entries that raise the index
     * @param termFloor the offset to add to terms, or null for the default
     */
    void run(List<GroupId> named, long padding, @Nullable Long termFloor, boolean yes)
            throws IOException {
        NewDirectory.check(into);
        HostIdentity identity = directory.identity();
        List<GroupId> chosen = Groups.chosen(directory, named);
        try (LogStore store = directory.open()) {
            OtherGroups unchanged = new OtherGroups(directory, store, chosen);
            Map<GroupId, RecoveredReplica> recovered = new TreeMap<>();
            for (GroupId group : chosen) {
                RecoveredReplica replica = Groups.unaffected(store, group);
                check(store, group, replica);
                recovered.put(group, replica);
            }
            recovered.forEach((group, replica) -> printConsequences(group, replica, padding));
            terminal.print(
                    "This will create %s for node %s of cluster %s, as the only voter of %s. Groups"
                            + " copied unchanged: %s. %s will be retired: its files are kept, but no"
                            + " host can start from it. Continue only if a majority of the voters"
                            + " of %4$s is gone permanently.",
                    into,
                    identity.node(),
                    identity.cluster(),
                    recovered.keySet(),
                    unchanged.names(),
                    directory.path());
            printSnapshotAdvice(directory, terminal, into);
            terminal.confirm(yes);
            make(store, recovered, unchanged, padding, termFloor);
        }
        printNextSteps(directory, identity.node(), terminal, into, chosen);
    }

    static void printNextSteps(
            DataDirectory directory,
            NodeId node,
            Terminal terminal,
            Path into,
            List<GroupId> chosen)
            throws IOException {
        terminal.print(
                "Created %s. Start node %s from it, with the same cluster name and the same stores, and"
                        + " check the data. Then run 'drop-group' on every other host whose replica of %s has halted.",
                into, node, chosen);
        MemberAdvice.of(directory, chosen)
                .print(terminal, "Add members with 'lockstep members add NODE --group GROUP'.");
    }

    /**
     * Says where the snapshots will be. Call it before the retirement, after which a directory no
     * longer names its volume.
     */
    static void printSnapshotAdvice(DataDirectory directory, Terminal terminal, Path into)
            throws IOException {
        if (directory.snapshotVolume() != null) {
            terminal.print(
                    "The snapshots will be in %s. Before the start, run 'move-snapshots' with an"
                            + " empty directory.",
                    into);
        }
    }

    private static void check(LogStore store, GroupId group, RecoveredReplica replica)
            throws IOException {
        Groups.checkTrusted(store, group);
        Groups.checkNotWitness(group, replica);
        Founding founding = replica.founding();
        if (founding == null || !founding.complete() || replica.lastIndex() == 0) {
            throw new RefusedException(
                    replica.id()
                            + " has no entries of group '"
                            + group
                            + "', or has not finished its bootstrap. Nothing was changed. Use the"
                            + " directory of another replica or, if none is left, 'restore-group'.");
        }
    }

    private void printConsequences(GroupId group, RecoveredReplica replica, long padding) {
        RecoverCommand.printLoss(terminal, group, replica, padding);
        if (Groups.hasExternalState(replica)) {
            terminal.print(
                    "  KEEP THIS NODE'S STORE: the state is in the state machine's own store, not"
                            + " in this directory.");
        }
        RecoverCommand.printRole(terminal, replica);
    }

    private void make(
            LogStore store,
            Map<GroupId, RecoveredReplica> recovered,
            OtherGroups unchanged,
            long padding,
            @Nullable Long termFloor)
            throws IOException {
        List<String> auditTexts = new ArrayList<>();
        try (NewDirectory made = unchanged.newDirectory(into)) {
            unchanged.copyTo(made);
            for (Map.Entry<GroupId, RecoveredReplica> each : recovered.entrySet()) {
                RecoveredReplica replica = each.getValue();
                ReplicaData content =
                        ReplicaData.of(store, each.getKey(), replica, replica.lastIndex());
                long last = replica.hardState().term();
                long term = Math.addExact(last, PositionFloor.ofTerm(last, termFloor)) + 1;
                String auditText = auditText(each.getKey(), replica, term);
                new ReplicaCopier(made.store(), each.getKey())
                        .withUuid(RecoveredHistory.successorUuid(replica))
                        .withoutFormerMembers()
                        .copyAsNewGroup(
                                content,
                                new Renumbering(content.base(), 0, 0),
                                term,
                                replica.hardState().longestPromiseNanos(),
                                padding,
                                AuditRecord.now(auditText).text());
                auditTexts.add(auditText);
            }
            CutCommand.copyFaults(directory, into, terminal);
            made.finish(
                    directory.path(),
                    AuditRecord.now(
                            "recovered groups of %s into %s: %s"
                                    .formatted(
                                            directory.path(),
                                            into,
                                            String.join("; ", auditTexts))));
        }
    }

    private static String auditText(GroupId group, RecoveredReplica replica, long term) {
        Membership members = replica.membership();
        return ("group '%s' had lost its quorum and was recovered from %s, up to index %d, in term"
                        + " %d; members were %s")
                .formatted(
                        group,
                        replica.id(),
                        replica.lastIndex(),
                        term,
                        members == null ? "unknown" : members.replicas());
    }
}
