package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.ClusterNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Repeats a survey that may have met a transfer of leadership, which shard sets make routinely. A
 * transfer takes a few round trips, and its result is known to all voters within a heartbeat.
 */
final class HandoverFilter {
    private HandoverFilter() {}

    /**
     * Returns the first survey, or a second one if all nodes responded but some group was amiss.
     */
    static CompletableFuture<ClusterInfo> survey(
            Supplier<CompletableFuture<ClusterInfo>> survey,
            Duration heartbeat,
            Executor executor) {
        return survey.get()
                .thenCompose(
                        first ->
                                mayBeHandover(first)
                                        ? after(heartbeat)
                                                .thenComposeAsync(due -> survey.get(), executor)
                                        : CompletableFuture.completedFuture(first));
    }

    private static CompletableFuture<Boolean> after(Duration delay) {
        return new CompletableFuture<Boolean>()
                .completeOnTimeout(true, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /**
     * Returns whether a handover may explain the survey. A node that does not respond is a real
     * problem, and would make a second survey slow.
     */
    private static boolean mayBeHandover(ClusterInfo cluster) {
        return cluster.nodes().stream().allMatch(node -> node.info() != null)
                && (cluster.unavailableGroups() > 0
                        || cluster.nodes().stream().anyMatch(HandoverFilter::isAmiss));
    }

    private static boolean isAmiss(ClusterNode node) {
        return node.error() != null || (node.info() != null && !node.info().ready());
    }
}
