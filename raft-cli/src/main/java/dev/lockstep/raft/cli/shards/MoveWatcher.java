package dev.lockstep.raft.cli.shards;

import dev.lockstep.raft.admin.api.ShardHostsResult;
import dev.lockstep.raft.admin.api.ShardSetInfo;
import dev.lockstep.raft.admin.api.ShardSets;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.console.Progress;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Deadline;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Waits until a host list has taken effect. Any node may respond, but a status from before the list
 * is ignored, because it may be settled too.
 */
final class MoveWatcher {
    private final Cluster cluster;
    private final Output output;
    private final ShardHostsResult plan;

    /** The problems that have been printed. */
    private final Set<String> shown = new HashSet<>();

    private int mostMoves;

    MoveWatcher(Cluster cluster, Output output, ShardHostsResult plan) {
        this.cluster = cluster;
        this.output = output;
        this.plan = plan;
        mostMoves = plan.changes().size();
    }

    /** Returns the settled status. */
    ShardSetInfo await() {
        Deadline deadline = cluster.deadline();
        String state;
        try (Progress progress = output.progress("shards of " + plan.set())) {
            do {
                ShardSetInfo set;
                try {
                    set = poll();
                } catch (CommandException e) {
                    state = CommandException.describe(e);
                    warnOnce(state, state, progress);
                    continue;
                }
                requireSameList(set);
                if (set.settled()) {
                    progress.update(1, "settled");
                    return set;
                }
                state = show(set, progress);
            } while (deadline.pause());
        }
        throw new CommandException(
                Exit.UNKNOWN,
                "stopped waiting, but the list is set and the moves continue ("
                        + state
                        + "). Stop no host yet; run the command again, or see 'lockstep shards status'");
    }

    private ShardSetInfo poll() {
        ShardSets found =
                cluster.shardSets(sets -> recent(sets).filter(ShardSetInfo::current).isPresent());
        return recent(found)
                .orElseThrow(
                        () ->
                                new CommandException(
                                        Exit.UNREACHABLE,
                                        found.node() + " does not know the new list"));
    }

    private void requireSameList(ShardSetInfo set) {
        if (!Set.copyOf(set.listedHosts()).equals(plan.replicas().keySet())) {
            throw new CommandException(
                    Exit.REFUSED,
                    "another request has since set the hosts to "
                            + String.join(",", set.listedHosts())
                            + "; see 'lockstep shards status' before you stop a host");
        }
    }

    private Optional<ShardSetInfo> recent(ShardSets found) {
        return ShardsCommand.select(found, plan.set()).stream()
                .filter(set -> set.version() >= plan.version())
                .findFirst();
    }

    private String show(ShardSetInfo set, Progress progress) {
        mostMoves = Math.max(mostMoves, set.moves().size());
        for (List<ShardSetInfo.Move> moves : ShardReport.byReason(set).values()) {
            if (moves.get(0).blocked()) {
                warnOnce(moves.get(0).reason(), ShardReport.explain(moves), progress);
            }
        }
        String state = ShardReport.remaining(set);
        progress.update(1 - (double) set.moves().size() / Math.max(1, mostMoves), state);
        return state;
    }

    private void warnOnce(String problem, String message, Progress progress) {
        if (shown.add(problem)) {
            progress.erase();
            output.warn("waiting: " + message);
        }
    }
}
