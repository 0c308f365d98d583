package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.backup.BackupHeader;
import dev.lockstep.raft.runtime.backup.BackupManifest;
import dev.lockstep.raft.runtime.backup.BackupReader;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Finds the groups of a cluster that several backup sets lack even when taken together. */
final class SetCoverage {
    private final Set<String> warnings = new LinkedHashSet<>();
    private boolean hasSet;

    void add(BackupManifest manifest) {
        hasSet = true;
        warnings.addAll(manifest.warnings());
    }

    /**
     * Prints the sets' warnings, except those about a group that another backup supplies.
     *
     * @return for each group that a set says it lacks and no backup supplies, that statement
     */
    Map<String, String> report(Terminal terminal, Collection<BackupReader> backups) {
        Set<String> present = new HashSet<>();
        backups.forEach(backup -> present.add(backup.header().group().name()));
        Map<String, String> lacking = new TreeMap<>();
        for (String warning : warnings) {
            String[] words = warning.split(" ", 3);
            if (words.length == 3 && words[0].equals("group") && present.contains(words[1])) {
                continue;
            }
            if (BackupManifest.isLacksWarning(warning)) {
                lacking.put(words[1], warning);
            } else {
                terminal.print("Warning from the backup: %s.", warning);
            }
        }
        if (hasSet && warnings.stream().noneMatch(BackupManifest::isLacksWarning)) {
            warnOfUnrecordedGroups(terminal, backups);
        }
        return lacking;
    }

    /**
     * Warns if groups may be missing. A scheduled set of 0.5 records nothing of other hosts, but
     * its memberships give a hint.
     */
    private static void warnOfUnrecordedGroups(
            Terminal terminal, Collection<BackupReader> backups) {
        Set<NodeId> sources = new TreeSet<>();
        Set<List<NodeId>> placements = new HashSet<>();
        for (BackupReader backup : backups) {
            BackupHeader header = backup.header();
            sources.add(header.node());
            placements.add(header.membership().voters().stream().map(ReplicaId::node).toList());
        }
        if (sources.size() == 1 && placements.size() > 1) {
            terminal.print(
                    "Warning: the groups have different voters, and all backups were taken on %s. A"
                            + " scheduled set from before 0.6 does not name the groups that only other"
                            + " hosts have. Check that no group is missing.",
                    sources.iterator().next());
        }
    }
}
