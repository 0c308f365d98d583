package dev.lockstep.raft.cli.batch;

import dev.lockstep.raft.admin.api.ShardSetInfo;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.remote.Cluster;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Keeps a command away from the groups of shard sets, which would undo its change. */
public enum ShardGroups {
    /** For changes of members. */
    MEMBERS("members", "'lockstep shards hosts NODE,... --set %s'"),

    /** For changes of leaders. A directory may have any leader. */
    LEADERS("leaders", "'lockstep drain NODE' to move leaders off a host");

    /** The names that a set can give, so that other clusters are not asked for sets. */
    private static final Pattern CANDIDATE = Pattern.compile(".+-(directory|\\d+-of-\\d+)");

    private final String subject;
    private final String alternative;

    ShardGroups(String subject, String alternative) {
        this.subject = subject;
        this.alternative = alternative;
    }

    /**
     * Returns a batch without such groups.
     *
     * @param skip whether to leave them out with a warning, unless no group would remain
     * @throws CommandException if one is selected and cannot be skipped
     */
    GroupBatch exclude(Cluster cluster, GroupBatch batch, boolean skip) {
        List<String> names = new ArrayList<>(batch.names());
        List<String> warnings = new ArrayList<>(batch.warnings());
        for (ShardSetInfo set : sets(cluster, names)) {
            if (names.removeAll(groups(set))) {
                String reason =
                        "the shard set '%s' decides the %s of its groups"
                                .formatted(set.name(), subject);
                if (!skip || names.isEmpty()) {
                    throw new CommandException(
                            Exit.REFUSED,
                            reason
                                    + ", so nothing was changed; use "
                                    + alternative.formatted(set.name()));
                }
                warnings.add(
                        reason
                                + ", so they are left out and stay where they are; before you stop a host, use "
                                + alternative.formatted(set.name()));
            }
        }
        return new GroupBatch(names, batch.notOpen(), batch.unnamed(), warnings);
    }

    private Set<String> groups(ShardSetInfo set) {
        Set<String> groups = new HashSet<>();
        Stream.concat(set.shards().stream(), Stream.of(set.directory()))
                .filter(group -> this == MEMBERS || group.number() >= 0)
                .forEach(group -> groups.add(group.group()));
        return groups;
    }

    private static List<ShardSetInfo> sets(Cluster cluster, List<String> names) {
        if (names.stream().noneMatch(CANDIDATE.asMatchPredicate())) {
            return List.of();
        }
        try {
            return cluster.shardSets(
                            found -> found.sets().stream().anyMatch(set -> set.version() > 0))
                    .sets();
        } catch (CommandException e) {
            return List.of(); // a host of a set refuses changes of members itself
        }
    }
}
