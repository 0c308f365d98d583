package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.applied.Renumbering;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Creates the first host of a new cluster from backups, one per group.
 */
final class Restore {
    /**
     * The default index offset for a backup without a snapshot, where each skipped index needs a no-op entry.
     */
    static final long LEAST_INDEX_FLOOR = 1_000_000;

    private static final long MOST_PADDING = 20_000_000;

    private final Terminal terminal;
    private final List<Path> files;
    private final Path into;

    /**
     * A group's backup and its new positions.
     * @param padding the number of no-op entries that raise the index; 0 if the backup has a snapshot
     * @param termFloor the offset added to terms
     * @param term the last term of the restored log
     */
    private record Raised(
            Path file,
            BackupReader backup,
            Renumbering renumbering,
            long floor,
            long padding,
            long termFloor,
            long term) {
        static Raised of(Path file, @Nullable Long givenIndex, @Nullable Long givenTerm)
                throws IOException {
            BackupReader backup = BackupReader.open(file);
            boolean jumps = backup.snapshot() != null;
            long floor =
                    jumps || givenIndex != null
                            ? Floor.ofIndex(backup.base().index(), givenIndex)
                            : LEAST_INDEX_FLOOR;
            long termFloor = Floor.ofTerm(backup.head().term(), givenTerm);
            if (!jumps && floor > MOST_PADDING) {
                throw new Refused(
                        file + " has no snapshot, so raising its index requires " + floor + " no-op entries; the limit is " + MOST_PADDING + ". Nothing was changed. Restore with a lower --index-floor, " + "start the cluster without clients, take a snapshot, export " + "it, and restore that backup with the higher floor.");
            }
            Renumbering renumbering =
                    new Renumbering(backup.base(), jumps ? termFloor : 0, jumps ? floor : 0);
            long term = Math.addExact(backup.head().term(), termFloor) + 1;
            return new Raised(file, backup, renumbering, floor, jumps ? 0 : floor, termFloor, term);
        }

        Backup head() {
            return backup.head();
        }

        long endIndex() {
            return renumbering.move(head().last()).index() + padding;
        }
    }

    Restore(Terminal terminal, List<Path> files, Path into) {
        this.terminal = terminal;
        this.files = files;
        this.into = into;
    }

    /**
     * @param indexFloor the offset to add to indexes, or null for the default
     * @param termFloor the offset to add to terms, or null for the default
     */
    void run(
            ClusterId cluster,
            NodeId node,
            @Nullable Long indexFloor,
            @Nullable Long termFloor,
            boolean yes)
            throws IOException {
        NewDirectory.check(into);
        TreeMap<GroupId, Raised> groups = new TreeMap<>();
        for (Path file : files) {
            Raised raised = Raised.of(file, indexFloor, termFloor);
            checkName(cluster, raised.head());
            Raised other = groups.put(raised.head().group(), raised);
            if (other != null) {
                throw new Refused(
                        other.file() + " and " + file + " are both backups of group '" + raised.head().group() + "'. Nothing was changed. Specify one backup per group.");
            }
        }
        groups.values().forEach(this::say);
        terminal.say(
                "This will restore into %s as cluster %s, with node %s as the only " + "voter. Every write acknowledged after the backup is lost. The old " + "cluster's hosts must stay down.",
                into, cluster, node);
        terminal.ask(yes);
        make(cluster, node, groups);
        terminal.say(
                "Created %s. The restore is recorded in its file '%s' and at the end " + "of each group's log. Start node %s of cluster %s from it, then start" + " the other hosts from empty directories and add them with " + "changeMembers.",
                into, Audit.FILE, node, cluster);
    }

    private static void checkName(ClusterId cluster, Backup head) throws Refused {
        if (cluster.equals(head.cluster())) {
            throw new Refused(
                    "the new cluster cannot reuse the name '" + cluster + "': old hosts that return would be mistaken for members. Nothing " + "was changed. Choose a new name.");
        }
    }

    private void make(ClusterId cluster, NodeId node, Map<GroupId, Raised> groups)
            throws IOException {
        StringBuilder acts = new StringBuilder();
        try (NewDirectory made = NewDirectory.ofNewCluster(into, cluster, node)) {
            for (Raised each : groups.values()) {
                String act = act(each, cluster, node);
                LogPosition said =
                        new Transplant(made.store(), each.head().group())
                                .foundAnew(
                                        each.backup(),
                                        each.renumbering(),
                                        each.term(),
                                        0,
                                        each.padding(),
                                        Audit.now(act).text());
                acts.append(acts.isEmpty() ? "" : "; ")
                        .append(act)
                        .append(" (recorded in entry ")
                        .append(said.index() - 1)
                        .append(")");
            }
            made.finish(null, Audit.now(acts.toString()));
        }
    }

    private static String act(Raised raised, ClusterId cluster, NodeId node) {
        Backup head = raised.head();
        return "restored group '"
                + head.group()
                + "' of cluster "
                + head.cluster()
                + " up to "
                + head.last()
                + ", founding "
                + head.founding()
                + ", from a backup that node "
                + head.node()
                + " made at "
                + Instant.ofEpochMilli(head.madeMillis())
                + ", as cluster "
                + cluster
                + " with node "
                + node
                + " as its only voter; index raised by "
                + raised.floor()
                + ", term by "
                + raised.termFloor();
    }

    private void say(Raised raised) {
        Backup head = raised.head();
        terminal.say(
                "%s: group '%s' of cluster %s, made at %s by node %s, up to %s",
                raised.file(),
                head.group(),
                head.cluster(),
                Instant.ofEpochMilli(head.madeMillis()),
                head.node(),
                head.last());
        terminal.say(
                "  The restored log will end after index %d, and the next term will " + "be above %d. If the old cluster reached these values, raise " + "--index-floor or --term-floor.",
                raised.endIndex(), raised.term());
    }
}
