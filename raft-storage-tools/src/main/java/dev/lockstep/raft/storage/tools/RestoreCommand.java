package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.Renumbering;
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
     * A group's backup and its new positions.
     *
     * @param padding the number of no-op entries that raise the index; 0 if the backup has a
     *     snapshot
     * @param termFloor the offset added to terms
     * @param term the last term of the restored log
     * @param provisional the record that several voters compare; null for a sole voter
     */
    private record GroupPlan(
            Path file,
            BackupReader backup,
            RestoreVoters voters,
            Renumbering renumbering,
            long floor,
            long padding,
            long termFloor,
            long term,
            @Nullable Founding provisional) {
        static GroupPlan of(
                BackupReader backup,
                RestoreVoters voters,
                @Nullable Long givenIndex,
                @Nullable Long givenTerm)
                throws IOException {
            Path file = backup.file();
            boolean jumps = backup.snapshot() != null;
            long floor =
                    jumps || givenIndex != null
                            ? PositionFloor.ofIndex(backup.base().index(), givenIndex)
                            : DEFAULT_PADDING;
            long termFloor = PositionFloor.ofTerm(backup.header().term(), givenTerm);
            if (!jumps && floor > MAX_PADDING) {
                throw new RefusedException(
                        file
                                + " has no snapshot, so raising its index requires "
                                + floor
                                + " no-op entries; the limit is "
                                + MAX_PADDING
                                + ". Nothing was changed. Restore with a lower --index-floor, "
                                + "start the cluster without clients, take a snapshot, export "
                                + "it, and restore that backup with the higher floor.");
            }
            Renumbering renumbering =
                    new Renumbering(backup.base(), jumps ? termFloor : 0, jumps ? floor : 0);
            long term = Math.addExact(backup.header().term(), termFloor) + 1;
            return new GroupPlan(
                    file,
                    backup,
                    voters,
                    renumbering,
                    floor,
                    jumps ? 0 : floor,
                    termFloor,
                    term,
                    voters.provisional(backup, givenIndex, givenTerm));
        }

        BackupHeader header() {
            return backup.header();
        }

        long endIndex() {
            return renumbering.move(header().last()).index() + padding;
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
            GroupPlan raised =
                    GroupPlan.of(backup, placement.of(backup.header()), indexFloor, termFloor);
            checkName(cluster, raised.header());
            raised.voters().refuseWitnesses(witnesses, raised.header());
            groups.add(raised);
        }
        RestoredShards shards =
                new RestoredShards(
                        groups.stream().map(each -> each.header().group().name()).toList());
        groups.forEach(each -> printPlan(each, placement, shards));
        placement.warnOfChange(terminal, groups.stream().map(GroupPlan::header).toList());
        if (placement.keeps()) {
            restoreOwnGroups(cluster, placement.self(), groups, yes);
        } else {
            restoreAll(cluster, placement.common(), groups, yes);
        }
        shards.printAdvice(terminal);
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
                        + " same backups on each of %s, then start them all. A group serves once all"
                        + " its voters have opened it.",
                into, AuditRecord.FILE, nodes);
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
            terminal.print("Restore on this node only. To restore on every node, add --voters.");
        }
        terminal.confirm(yes);
        make(cluster, voters.self(), groups);
        if (!voters.isAlone()) {
            terminal.print(
                    "Created %s. The restore is recorded in its file '%s'. Run the same command"
                            + " with the same backups on each of %s, then start them all. They"
                            + " serve once they have compared their backups and %s has sent the"
                            + " data to a majority.",
                    into, AuditRecord.FILE, voters.all(), voters.all().get(0));
            return;
        }
        terminal.print(
                "Created %s. The restore is recorded in its file '%s' and at the end "
                        + "of each group's log. Start node %s of cluster %s from it, then start"
                        + " the other hosts from empty directories and add them with "
                        + "'lockstep members add'.",
                into, AuditRecord.FILE, voters.self(), cluster);
    }

    private static void checkName(ClusterId cluster, BackupHeader header) throws RefusedException {
        if (cluster.equals(header.cluster())) {
            throw new RefusedException(
                    "the new cluster cannot reuse the name '"
                            + cluster
                            + "': old hosts that return would be mistaken for members. Nothing "
                            + "was changed. Choose a new name.");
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
                LogPosition marker =
                        copier.copyAsNewGroup(
                                each.backup(),
                                each.renumbering(),
                                each.term(),
                                0,
                                each.padding(),
                                AuditRecord.now(auditText).text());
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
                        ? "; index raised by " + raised.floor() + ", term by " + raised.termFloor()
                        : "; the data comes from " + voters.all().get(0));
    }

    private void printPlan(GroupPlan raised, RestorePlacement placement, RestoredShards shards) {
        RestoreVoters voters = raised.voters();
        BackupHeader header = raised.header();
        terminal.print(
                "%s: group '%s' of cluster %s, made at %s by node %s, up to %s",
                raised.file(),
                header.group(),
                header.cluster(),
                Instant.ofEpochMilli(header.createdMillis()),
                header.node(),
                header.last());
        if (placement.keeps()) {
            terminal.print("  Its voters will be %s.", voters.all());
            if (!shards.contains(raised.header().group().name())) {
                placement.printOmitted(terminal, header, voters);
            }
        }
        if (!voters.storesData()) {
            return; // the first voter's clock decides the positions
        }
        terminal.print(
                "  The restored log will end after index %d, and the next term will "
                        + "be above %d. If the old cluster reached these values, raise "
                        + "--index-floor or --term-floor.",
                raised.endIndex(), raised.term());
    }
}
