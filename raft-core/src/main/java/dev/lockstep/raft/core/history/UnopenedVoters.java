package dev.lockstep.raft.core.history;

import dev.lockstep.raft.core.log.Configurations;
import dev.lockstep.raft.core.state.BootstrapState;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The voters whose hosts run without opening a group that already has a bootstrap record, as after
 * the rollback of the release that added it. Only a response counts, because a silent host may be
 * down or halted. The verdict affects health reports, never the protocol.
 *
 * <p>Until it first serves, a replica without a leader asks its voters once per election timeout
 * whether they have opened the group. While one responds that it has not, the group does not count
 * against readiness.
 */
public final class UnopenedVoters {
    /** The queries for which a response stays valid. They cover the election once a host opens. */
    private static final int VALID_QUERIES = 4;

    private final Environment env;
    private final BootstrapState bootstrap;
    private final Outbox outbox;
    private final Configurations configurations;
    private final HistoryGuard histories;

    /** The queries sent to each host since its last response; null before the first response. */
    private @Nullable TreeMap<NodeId, Integer> queries;

    public UnopenedVoters(
            Environment env,
            BootstrapState bootstrap,
            Outbox outbox,
            Configurations configurations,
            HistoryGuard histories) {
        this.env = env;
        this.bootstrap = bootstrap;
        this.outbox = outbox;
        this.configurations = configurations;
        this.histories = histories;
    }

    /** Asks the connected voters. The response of a host that is restarting stays valid. */
    public void query(List<NodeId> clusterVoters, List<NodeId> connected) {
        List<NodeId> voters =
                configurations.isEmpty()
                        ? bootstrap.initialNodes().stream().filter(clusterVoters::contains).toList()
                        : configurations.membership().voters().stream()
                                .map(ReplicaId::node)
                                .toList();
        if (queries != null) {
            queries.keySet().retainAll(voters);
            queries.replaceAll((node, count) -> connected.contains(node) ? count + 1 : count);
            queries.values().removeIf(count -> count > VALID_QUERIES);
        }
        // It carries the record, or an open replica would conclude that this one has none.
        FoundingState query = histories.state(false).with(FoundingState.Topic.UNOPENED);
        for (NodeId node : voters) {
            if (connected.contains(node) && !node.equals(env.self().node())) {
                outbox.sendDurably(Outbox.anyOn(node), query);
            }
        }
    }

    public void responded(NodeId node) {
        if (queries == null) {
            queries = new TreeMap<>();
        }
        queries.put(node, 0);
    }

    public boolean exist() {
        return queries != null && !queries.isEmpty();
    }
}
