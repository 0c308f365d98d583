package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.List;

/**
 * Selects the groups of a set on which the host's readiness does not depend. The host learns from a
 * group's leader that a replica is new, so a shard without one needs the directory's word instead.
 * Thread-safe.
 */
final class ReadinessExemptions {
    /** The election timeouts for which a host that starts waits for the directory's word. */
    private static final int DIRECTORY_TIMEOUTS = 4;

    private final ShardNames names;
    private final Directory directory;
    private final LocalShards shards;
    private final ControlLoop loop;
    private final long startedNanos;

    ReadinessExemptions(
            ShardNames names, Directory directory, LocalShards shards, ControlLoop loop) {
        this.names = names;
        this.directory = directory;
        this.shards = shards;
        this.loop = loop;
        startedNanos = loop.nowNanos();
    }

    boolean covers(String group) {
        if (group.equals(names.directory())) { // shards serve without it
            return shards.all().stream().anyMatch(local -> !covers(local));
        }
        LocalShard local = shards.named(group);
        return local != null && covers(local);
    }

    /** Returns whether the replica waits to be added, and its shard does not count on this host. */
    boolean covers(LocalShard local) {
        if (!local.isSpare() || awaitsDirectory() || loop.managed().needsRepair(local.name())) {
            return false;
        }
        DirectoryState state = directory.state();
        if (state == null || local.number >= state.count()) {
            // AMNESIA shows that this node was a voter, and no report shows that it has left.
            return !local.isFailing() && local.group.status().fault() == null;
        }
        Report report = state.report(local.number);
        List<NodeId> voters = state.voters(local.number);
        // A voter that has lost its data is a learner while it is replaced.
        boolean fillsVacancy =
                report != null
                        && report.learners().contains(loop.self())
                        && voters.size() < state.wanted(local.number).size();
        return !voters.contains(loop.self()) && !fillsVacancy;
    }

    private boolean awaitsDirectory() {
        return !directory.group().hasBeenReady()
                && loop.nowNanos() - startedNanos < DIRECTORY_TIMEOUTS * loop.timeoutNanos();
    }
}
