package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the one shard that this host offers to receive: the one with the fewest running voters,
 * so that repairs come before balancing. Confined to the loop.
 */
final class Receiver {
    /** The election timeouts after which a shard that sends nothing gives way to the next. */
    private static final int PATIENCE_TIMEOUTS = 5;

    private final LocalShards shards;
    private final ControlLoop loop;

    /** The shards that gave way, and wait until the others have had their turn. */
    private final Set<Integer> deferred = new HashSet<>();

    private int current = -1;
    private long progressNanos;

    Receiver(LocalShards shards, ControlLoop loop) {
        this.shards = shards;
        this.loop = loop;
    }

    /** Returns the replica to offer, which it opens if necessary, or null if there is none. */
    @Nullable LocalShard choose(DirectoryState state, HostView hosts) {
        long now = loop.nowNanos();
        if (current >= 0 && isMissing(current, state)) {
            if (isBeingSent(state)) {
                progressNanos = now;
            }
            if (now - progressNanos < PATIENCE_TIMEOUTS * loop.timeoutNanos()) {
                return offer(state);
            }
            deferred.add(current);
        } else {
            deferred.removeIf(shard -> !isBlocked(state.report(shard)));
        }
        List<Integer> waiting =
                IntStream.rangeClosed(1, state.count())
                        .mapToObj(step -> (current + step) % state.count())
                        .filter(
                                shard ->
                                        isMissing(shard, state)
                                                && hasLeader(state.report(shard), hosts))
                        .toList();
        if (deferred.containsAll(waiting)) {
            deferred.clear();
        }
        current =
                waiting.stream()
                        .filter(shard -> !deferred.contains(shard))
                        .min(
                                Comparator.comparingLong(
                                        shard -> runningVoters(state.voters(shard), hosts)))
                        .orElse(-1);
        progressNanos = now;
        return current < 0 ? null : offer(state);
    }

    /**
     * Counts the other voters that run. If this host is among the voters of a shard that it lacks,
     * that replica is lost.
     */
    private long runningVoters(List<NodeId> voters, HostView hosts) {
        return voters.stream()
                .filter(node -> !node.equals(loop.self()) && hosts.of(node) != null)
                .count();
    }

    private static boolean hasLeader(@Nullable Report report, HostView hosts) {
        return report != null && report.leader() != null && hosts.of(report.leader()) != null;
    }

    private static boolean isBlocked(@Nullable Report report) {
        return report != null && report.reason() != null && report.reason().isBlocked();
    }

    private @Nullable LocalShard offer(DirectoryState state) {
        shards.receive(current, state);
        loop.soon();
        return shards.get(current);
    }

    private boolean isMissing(int shard, DirectoryState state) {
        if (state.report(shard) == null || !state.wanted(shard).contains(loop.self())) {
            return false;
        }
        LocalShard local = shards.get(shard);
        return local == null || local.awaitsVote();
    }

    private boolean isBeingSent(DirectoryState state) {
        LocalShard local = shards.get(current);
        Report report = state.report(current);
        return local != null
                && report != null
                && report.learners().contains(loop.self())
                && report.reason() != ShardStatus.Reason.REFUSED
                && local.group.status().leader() != null;
    }
}
