package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.ShardHostsRequest;
import dev.lockstep.raft.admin.api.ShardHostsResult;
import dev.lockstep.raft.admin.api.ShardSetInfo;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.ShardPlan;
import dev.lockstep.raft.shards.ShardStatus;
import dev.lockstep.raft.shards.Shards;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Calls raft-shards, and converts its results to those of the API. */
final class ShardOperations {
    private ShardOperations() {}

    static List<ShardSetInfo> describe(RaftHost host) {
        return Shards.on(host).stream().map(set -> describe(set.status())).toList();
    }

    /** Returns the name of the set that a group belongs to, if any. */
    static @Nullable String owner(RaftHost host, String group) {
        for (Shards set : Shards.on(host)) {
            if (group.equals(set.name() + "-directory")
                    || IntStream.range(0, set.count())
                            .mapToObj(set::groupName)
                            .anyMatch(group::equals)) {
                return set.name();
            }
        }
        return null;
    }

    static CompletableFuture<ShardHostsResult> setHosts(
            RaftHost host, ShardHostsRequest request, Executor executor) {
        List<String> hosts = request.hosts();
        if (hosts == null || hosts.stream().anyMatch(Objects::isNull)) {
            throw ApiException.badRequest("hosts must be a list of node names");
        }
        Shards set = find(host, request.set());
        // Planning reads the directory, after which this host's status has the latest list.
        return ApiException.validated(() -> set.plan(hosts))
                .thenComposeAsync(
                        plan -> {
                            ShardSetInfo before = describe(set.status());
                            return request.dryRun()
                                    ? CompletableFuture.completedFuture(
                                            result(before, true, before.version(), plan))
                                    : set.setHosts(hosts)
                                            .thenApplyAsync(
                                                    stored -> stored(set, before, stored),
                                                    executor);
                        },
                        executor);
    }

    /**
     * Describes a stored host list. The status lacks it if the directory lost its quorum just after
     * storing it.
     */
    private static ShardHostsResult stored(Shards set, ShardSetInfo before, ShardPlan plan) {
        return result(before, false, Math.max(before.version() + 1, set.status().version()), plan);
    }

    private static Shards find(RaftHost host, @Nullable String name) {
        List<Shards> sets = Shards.on(host);
        List<String> names = sets.stream().map(Shards::name).toList();
        if (name == null && sets.size() > 1) {
            throw ApiException.badRequest("this node runs the shard sets " + names + "; name one");
        }
        return sets.stream()
                .filter(set -> name == null || set.name().equals(name))
                .findFirst()
                .orElseThrow(
                        () ->
                                ShardsApi.noSuchSet(
                                        name == null
                                                ? "this node has not started its shard set"
                                                : "this node runs the shard sets %s, but not '%s'"
                                                        .formatted(names, LogText.escape(name))));
    }

    private static ShardHostsResult result(
            ShardSetInfo before, boolean dryRun, long version, ShardPlan plan) {
        return new ShardHostsResult(
                before.name(),
                dryRun,
                version,
                before.listedHosts(),
                byName(plan.replicas()),
                byName(plan.leaders()),
                plan.copies(),
                plan.changes().stream().map(ShardOperations::describe).toList());
    }

    private static ShardHostsResult.Change describe(ShardPlan.Change change) {
        return new ShardHostsResult.Change(
                change.shard(), change.group(), names(change.from()), names(change.to()));
    }

    private static ShardSetInfo describe(ShardStatus status) {
        return new ShardSetInfo(
                status.name(),
                status.replicas(),
                status.version(),
                status.current(),
                status.isSettled(),
                status.hosts().stream().map(ShardOperations::describe).toList(),
                status.shards().stream().map(ShardOperations::describe).toList(),
                describe(status.directory()),
                status.moves().stream().map(ShardOperations::describe).toList());
    }

    private static ShardSetInfo.Host describe(ShardStatus.Host host) {
        return new ShardSetInfo.Host(
                host.node().toString(),
                host.zone(),
                host.listed(),
                host.connected(),
                host.wanted(),
                host.replicas(),
                host.leaders());
    }

    private static ShardSetInfo.Shard describe(ShardStatus.Shard shard) {
        return new ShardSetInfo.Shard(
                shard.number(),
                shard.group(),
                names(shard.wanted()),
                name(shard.wantedLeader()),
                names(shard.voters()),
                names(shard.learners()),
                name(shard.leader()));
    }

    private static ShardSetInfo.Move describe(ShardStatus.Move move) {
        return new ShardSetInfo.Move(
                move.shard(),
                move.group(),
                names(move.from()),
                names(move.to()),
                move.reason().name(),
                move.detail(),
                move.reason().isBlocked(),
                move.reason().remedy());
    }

    private static @Nullable String name(@Nullable NodeId node) {
        return node == null ? null : node.toString();
    }

    private static List<String> names(List<NodeId> nodes) {
        return nodes.stream().map(NodeId::toString).toList();
    }

    private static Map<String, Integer> byName(Map<NodeId, Integer> counts) {
        Map<String, Integer> named = new TreeMap<>();
        counts.forEach((node, count) -> named.put(node.toString(), count));
        return named;
    }
}
