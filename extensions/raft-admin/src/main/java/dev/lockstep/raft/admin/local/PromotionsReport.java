package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.api.Promotions;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Lists the promotions that wait in the groups that this host leads. */
public final class PromotionsReport {
    private PromotionsReport() {}

    /** Describes one group, or all if the name is null. */
    public static Promotions of(RaftHost host, @Nullable String only) {
        List<Promotions.Wait> waits = new ArrayList<>();
        for (RaftGroup group : host.groups()) {
            String name = group.id().name();
            if (only == null || only.equals(name)) {
                new TreeMap<>(group.promotionWaits())
                        .forEach(
                                (node, wait) -> {
                                    if (wait != PromotionWait.CATCHING_UP
                                            || only != null
                                            || isJoining(group, node)) {
                                        waits.add(
                                                new Promotions.Wait(
                                                        name,
                                                        node.value(),
                                                        wait.name(),
                                                        node + " " + wait.description()));
                                    }
                                });
            }
        }
        return new Promotions(host.identity().node().value(), waits);
    }

    private static boolean isJoining(RaftGroup group, NodeId node) {
        Configuration known = group.members();
        return known != null
                && known.membership().joining().stream().anyMatch(each -> each.node().equals(node));
    }
}
