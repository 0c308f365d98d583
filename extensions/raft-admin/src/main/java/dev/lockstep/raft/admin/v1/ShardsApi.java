package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.ShardHostsRequest;
import dev.lockstep.raft.admin.api.ShardHostsResult;
import dev.lockstep.raft.admin.api.ShardSets;
import dev.lockstep.raft.node.GroupManager;
import dev.lockstep.raft.node.RaftHost;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Serves the routes of shard sets.
 *
 * <p>raft-shards is optional. Only {@link ShardOperations} uses it, and is loaded once the host is
 * known to run a set.
 */
final class ShardsApi {
    private static final String PACKAGE = "dev.lockstep.raft.shards";

    private final RaftHost host;
    private final Executor executor;

    ShardsApi(RaftHost host, Executor executor) {
        this.host = host;
        this.executor = executor;
    }

    ShardSets sets() {
        return new ShardSets(
                host.identity().node().toString(),
                runsASet() ? ShardOperations.describe(host) : List.of());
    }

    CompletableFuture<ShardHostsResult> setHosts(ShardHostsRequest request) {
        if (!runsASet()) {
            throw noSuchSet("this node runs no shard set");
        }
        return ShardOperations.setHosts(host, request, executor);
    }

    /** Refuses to change the members of a set's group, because the set would undo that. */
    void requireUnmanaged(String group) {
        String set = runsASet() ? ShardOperations.owner(host, group) : null;
        if (set != null) {
            throw ApiException.notDone(
                    409,
                    "MANAGED",
                    ("the shard set '%1$s' decides the members of group %2$s, so nothing"
                                    + " was changed; use 'lockstep shards hosts NODE,... --set %1$s'")
                            .formatted(set, group),
                    null);
        }
    }

    static ApiException noSuchSet(String cause) {
        return ApiException.notDone(404, "NO_SUCH_SET", cause + "; nothing was changed", null);
    }

    boolean runsASet() {
        return host.managers(GroupManager.class).stream()
                .anyMatch(manager -> manager.getClass().getPackageName().equals(PACKAGE));
    }
}
