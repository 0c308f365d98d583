package dev.lockstep.raft.runtime.witness;

import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.health.MemberChecks;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.spi.RaftListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/**
 * Compares the {@link WitnessList} with what the listed nodes are. Each difference is logged once,
 * not once per group, and is a finding while it lasts. Thread-safe.
 */
public final class WitnessCheck implements RaftListener {
    private static final Logger LOG = Loggers.of(WitnessCheck.class);

    public static final String NAME = "voters";

    private static final String SAME_LIST =
            "Give all hosts the same witnesses, and start a witness with an empty directory";

    private final WitnessList listed;
    private final NodeId self;

    /** The listed nodes that have offered a full replica since they last connected. */
    private final Set<NodeId> refused = ConcurrentHashMap.newKeySet();

    private final Set<NodeId> full = ConcurrentHashMap.newKeySet();
    private final Set<NodeId> missing = ConcurrentHashMap.newKeySet();

    public WitnessCheck(WitnessList listed, NodeId self) {
        this.listed = listed;
        this.self = self;
    }

    public boolean isWitness() {
        return listed.nodes().contains(self);
    }

    /**
     * Returns whether this host is a listed witness that has no part in a group. It opens every
     * group of the other hosts, but hears from a leader only as a member.
     */
    public boolean isUninvolved(GroupView view) {
        return listed.contains(self)
                && view.roleView().fault() == null
                && (view.lacksRecord() || MemberChecks.excludes(view, self));
    }

    /** The peer may have been restarted with other settings. If not, it repeats its offer. */
    void connected(NodeId peer) {
        refused.remove(peer);
    }

    /** Checks the groups of which this host is a member, given in the order of their names. */
    public List<HostFinding> findings(Map<String, GroupView> groups, List<NodeId> connected) {
        List<HostFinding> findings = new ArrayList<>();
        for (NodeId node : listed.nodes()) {
            if (refused.contains(node) && connected.contains(node)) {
                findings.add(HostFinding.warning(NAME, runsApplication(node), SAME_LIST + "."));
            }
            List<String> absentFrom = new ArrayList<>();
            List<String> fullIn = new ArrayList<>();
            groups.forEach(
                    (name, view) -> {
                        Configuration known = view.configuration();
                        if (known != null) {
                            ReplicaId member = known.membership().on(node);
                            if (member == null) {
                                absentFrom.add(name);
                            } else if (!member.isWitness()) {
                                fullIn.add(name);
                            }
                        }
                    });
            if (!absentFrom.isEmpty()) {
                findings.add(differs(node, "not a member", absentFrom, addition(node)));
            }
            if (!fullIn.isEmpty()) {
                findings.add(differs(node, "a full replica", fullIn, WitnessList.conversion(node)));
            }
        }
        return findings;
    }

    private static HostFinding differs(
            NodeId node, String actual, List<String> groups, String remedy) {
        String message =
                "%s is listed in witnesses, but is %s of %s"
                        .formatted(node, actual, Phrases.groups(groups));
        return HostFinding.warning(NAME, message, remedy + ".").inGroup(groups.get(0));
    }

    private static String runsApplication(NodeId node) {
        return node
                + " is listed in witnesses on this host, but runs the application as a full"
                + " replica, so no new group is bootstrapped with it";
    }

    private static String addition(NodeId node) {
        return "To add it, start it and run 'lockstep members add %s --witness --all-groups'"
                .formatted(node);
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
            LOG.error("{}. {}", runsApplication(from.node()), SAME_LIST);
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
                        "{} is listed in witnesses, but is not a member of group {} as"
                                + " of index {}. The setting changes no existing group. {}",
                        node,
                        group,
                        configuration.index(),
                        addition(node));
            } else if (member != null && !member.isWitness() && full.add(node)) {
                LOG.warn(
                        "{} is listed in witnesses, but is a full replica of group {} as"
                                + " of index {}. The setting changes no existing group. {}",
                        node,
                        group,
                        configuration.index(),
                        WitnessList.conversion(node));
            }
        }
    }
}
