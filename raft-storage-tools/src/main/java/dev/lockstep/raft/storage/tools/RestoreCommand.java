package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Creates a host of a new cluster from backups, one per group. */
final class RestoreCommand {
    /**
     * The default index offset for a backup without a snapshot, where each skipped index needs a
     * no-op entry.
     */
    static final long DEFAULT_PADDING = 1_000_000;

    static final long MAX_PADDING = 20_000_000;

    private final Terminal terminal;
    private final RestoreSources sources;
    private final Path into;

    /**
     * A group's backup and its new voters.
     *
     * @param provisional the record that several voters compare; null for a sole voter
     */
    private record GroupPlan(
            RaisedBackup backup, RestoreVoters voters, @Nullable Founding provisional) {
        BackupHeader header() {
            return backup.header();
        }
    }

    RestoreCommand(Terminal terminal, RestoreSources sources, Path into) {
        this.terminal = terminal;
        this.sources = sources;
        this.into = into;
    }

    /**
     * @param witnesses the witnesses of the new cluster, or null if they are unknown
     * @param indexFloor the offset to add to indexes, or null for the default
     * @param termFloor the offset to add to terms, or null for the default
     */
    void run(
            ClusterId cluster,
            RestorePlacement placement,
            @Nullable List<String> witnesses,
            @Nullable Long indexFloor,
            @Nullable Long termFloor,
            boolean yes)
            throws IOException {
        NewDirectory.check(into);
        List<GroupPlan> groups = new ArrayList<>();
        for (BackupReader backup : sources.open()) {
            RestoreVoters voters = placement.of(backup.header());
            GroupPlan raised =
                    new GroupPlan(
                            RaisedBackup.of(backup, indexFloor, termFloor),
                            voters,
                            voters.provisional(backup, indexFloor, termFloor));
            checkName(cluster, raised.header());
            raised.voters().refuseWitnesses(witnesses, raised.header());
            groups.add(raised);
        }
        MemberAdvice advice =
                MemberAdvice.ofCluster(groups.stream().map(each -> each.header().group()).toList());
        groups.forEach(each -> printPlan(each, placement, advice));
        placement.warnOfChange(terminal, groups.stream().map(GroupPlan::header).toList());
        if (placement.keeps()) {
            restoreOwnGroups(cluster, placement.self(), groups, yes);
        } else {
            restoreAll(cluster, placement.common(), groups, yes);
        }
        if (!placement.keeps() && placement.common().isAlone()) {
            advice.print(terminal, "Then add them with 'lockstep members add NODE --all-groups'.");
        } else {
            advice.printForShardSets(terminal);
        }
    }

    private void restoreOwnGroups(
            ClusterId cluster, NodeId self, List<GroupPlan> groups, boolean yes)
            throws IOException {
        List<GroupPlan> own = groups.stream().filter(each -> each.voters().includesSelf()).toList();
        Set<NodeId> nodes = new TreeSet<>();
        groups.forEach(each -> nodes.addAll(each.voters().all()));
        if (own.isEmpty()) {
            terminal.print(
                    "Warning: node %s is a full voter of none of the groups, so it starts without"
                            + " any. The voters are on %s.",
                    self, nodes);
        }
        terminal.print(
                "This will restore into %s as cluster %s, with node %s as a voter of %d of %d groups."
                        + " Every write acknowledged after the backups is lost. The old cluster's"
                        + " hosts must stay down.",
                into, cluster, self, own.size(), groups.size());
        terminal.confirm(yes);
        make(cluster, self, own);
        terminal.print(
                "Created %s. The restore is recorded in its file '%s'. Run the same command with the"
                        + " same backups on each of %s, with its own --node and --into. Then start"
                        + " them all with cluster=%s. A group serves once all its voters have opened"
                        + " it. Keep the backups until all voters are ready, because only one of them"
                        + " holds a group's data at first.",
                into, AuditRecord.FILE, nodes, cluster);
    }

    private void restoreAll(
            ClusterId cluster, RestoreVoters voters, List<GroupPlan> groups, boolean yes)
            throws IOException {
        terminal.print(
                "This will restore into %s as cluster %s, with %s."
                        + " Every write acknowledged after the backup is lost. The old "
                        + "cluster's hosts must stay down.",
                into, cluster, voters.describe());
        if (voters.isAlone()) {
            terminal.print(
                    "Restore on this node only. To restore on every node, list all in --voters.");
        }
        terminal.confirm(yes);
        make(cluster, voters.self(), groups);
        if (!voters.isAlone()) {
            terminal.print(
                    "Created %s. The restore is recorded in its file '%s'. Run the same command"
                            + " with the same backups on each of %s, with its own --node and"
                            + " --into. Then start them all with cluster=%s. They"
                            + " serve once they have compared their backups and %s has sent the"
                            + " data to a majority.",
                    into, AuditRecord.FILE, voters.all(), cluster, voters.all().get(0));
            return;
        }
        terminal.print(
                "Created %s. The restore is recorded in its file '%s' and at the end "
                        + "of each group's log. Start node %s of cluster %s from it, then start"
                        + " the other hosts from empty directories.",
                into, AuditRecord.FILE, voters.self(), cluster);
    }

    private static void checkName(ClusterId cluster, BackupHeader header) throws RefusedException {
        if (cluster.equals(header.cluster())) {
            throw new RefusedException(
                    "the new cluster cannot reuse the name '"
                            + cluster
                            + "': old hosts that return would be mistaken for members. Nothing "
                            + "was changed. Choose a new name or, to restore some groups into"
                            + " the running cluster, use 'restore-group'.");
        }
    }

    private void make(ClusterId cluster, NodeId self, List<GroupPlan> groups) throws IOException {
        StringBuilder auditTexts = new StringBuilder();
        try (NewDirectory made = NewDirectory.ofNewCluster(into, cluster, self)) {
            for (GroupPlan each : groups) {
                RestoreVoters voters = each.voters();
                String auditText = auditText(each, cluster, voters);
                auditTexts.append(auditTexts.isEmpty() ? "" : "; ").append(auditText);
                ReplicaCopier copier =
                        new ReplicaCopier(made.store(), each.header().group())
                                .awaiting(each.provisional());
                if (!voters.storesData()) {
                    copier.createWithoutData();
                    continue;
                }
                LogPosition marker = each.backup().copy(copier, auditText);
                auditTexts.append(" (recorded in entry ").append(marker.index() - 1).append(")");
            }
            if (groups.isEmpty()) {
                auditTexts.append("restored cluster " + cluster + " without a group on " + self);
            }
            made.finish(null, AuditRecord.now(auditTexts.toString()));
        }
    }

    private static String auditText(GroupPlan raised, ClusterId cluster, RestoreVoters voters) {
        BackupHeader header = raised.header();
        return "restored group '"
                + header.group()
                + "' of cluster "
                + header.cluster()
                + " up to "
                + header.last()
                + ", founding "
                + header.founding()
                + ", from a backup that node "
                + header.node()
                + " made at "
                + Instant.ofEpochMilli(header.createdMillis())
                + ", as cluster "
                + cluster
                + " with "
                + voters.describe()
                + (voters.storesData()
                        ? "; index raised by "
                                + raised.backup().floor()
                                + ", term by "
                                + raised.backup().termFloor()
                        : "; the data comes from " + voters.all().get(0));
    }

    private void printPlan(GroupPlan raised, RestorePlacement placement, MemberAdvice advice) {
        RestoreVoters voters = raised.voters();
        BackupHeader header = raised.header();
        terminal.print("%s", raised.backup().describe());
        if (placement.keeps()) {
            terminal.print("  Its voters will be %s.", voters.all());
            if (!advice.isOfShardSet(header.group())) {
                placement.printOmitted(terminal, header, voters);
            }
        }
        if (!voters.storesData()) {
            return; // the first voter's clock decides the positions
        }
        raised.backup().printPositions(terminal);
    }
}
