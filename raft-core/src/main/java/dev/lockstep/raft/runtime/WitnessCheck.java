package dev.lockstep.raft.runtime;

import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.RaftListener;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/**
 * Compares the {@link WitnessList} with what the listed nodes are. Each difference is logged once,
 * not once per group. Thread-safe.
 */
final class WitnessCheck implements RaftListener {
    private static final Logger LOG = Loggers.of(WitnessCheck.class);

    private final WitnessList listed;
    private final Set<NodeId> refused = ConcurrentHashMap.newKeySet();
    private final Set<NodeId> full = ConcurrentHashMap.newKeySet();
    private final Set<NodeId> missing = ConcurrentHashMap.newKeySet();

    WitnessCheck(WitnessList listed) {
        this.listed = listed;
    }

    /**
     * Returns whether a listed witness offers to bootstrap a group as a full replica. That message
     * must be dropped, or the group would store its data on the host that was meant to have none.
     */
    boolean refusesFounder(ReplicaId from, FoundingState state) {
        Founding record = state.founding();
        boolean refuses =
                !from.isWitness()
                        && listed.contains(from.node())
                        && state.initialNodes().contains(from.node())
                        && (record == null || !record.complete());
        if (refuses && refused.add(from.node())) {
            LOG.error(
                    "{} is listed in witnesses on this host, but runs the application as a full replica. No new group is bootstrapped with it. Give all hosts the same witnesses, and start a witness with an empty directory",
                    from.node());
        }
        return refuses;
    }

    @Override
    public void configurationChanged(GroupId group, Configuration configuration) {
        if (!configuration.committed()) {
            return;
        }
        for (NodeId node : listed.nodes()) {
            ReplicaId member = configuration.membership().on(node);
            if (member == null && missing.add(node)) {
                LOG.warn(
                        "{} is listed in witnesses, but is not a member of group {} as of index {}. The setting changes no existing group. To add it, start it and run 'lockstep members add {} --witness --all-groups'",
                        node,
                        group,
                        configuration.index(),
                        node);
            } else if (member != null && !member.isWitness() && full.add(node)) {
                LOG.warn(
                        "{} is listed in witnesses, but is a full replica of group {} as of index {}. The setting changes no existing group. {}",
                        node,
                        group,
                        configuration.index(),
                        WitnessList.conversion(node));
            }
        }
    }
}
