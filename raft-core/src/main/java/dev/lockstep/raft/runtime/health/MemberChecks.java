package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks that the members of a host's groups are connected, and how their votes are spread. */
public final class MemberChecks {
    public static final String NODES = "nodes";
    private static final String VOTERS = "voters";
    static final String REPLACE_NODE =
            "Start that node if it is down; otherwise run 'lockstep doctor' on it, and"
                    + " check the network. If it is gone for good, run 'lockstep members replace"
                    + " NODE NEW_NODE --all-groups' or 'lockstep members remove NODE"
                    + " --all-groups'.";
    static final String ADD_VOTERS =
            "The loss of that voter's disk loses acknowledged writes. Open the group on two more"
                    + " hosts, and run 'lockstep members add NODE --group GROUP' for each.";
    private static final String KEEP_NODE =
            "Start that node if it is down; otherwise run 'lockstep doctor' on it, and"
                    + " check the network. Keep its data directory: it may hold the only copy of"
                    + " the latest writes. If that is destroyed and no node has a leader, see"
                    + " 'lockstep storage help recover-group'.";

    private MemberChecks() {}

    /** Returns whether the replica knows that its node is no longer, or not yet, a member. */
    public static boolean excludes(GroupView view, NodeId self) {
        Configuration configuration = view.configuration();
        return configuration != null && configuration.membership().on(self) == null;
    }

    /** Every member needs the voters, but only the leader needs the learners. */
    public static List<HostFinding> connections(
            Collection<GroupView> groups, NodeId self, List<NodeId> connected) {
        Set<NodeId> missing = new TreeSet<>();
        Set<NodeId> needed = new TreeSet<>();
        for (GroupView view : groups) {
            Configuration configuration = view.configuration();
            if (configuration != null) {
                Membership members = configuration.membership();
                ReplicaId leader = view.roleView().leader();
                // Only a leader is certain to have every acknowledged write.
                boolean hasLeader =
                        leader != null
                                && (leader.node().equals(self)
                                        || connected.contains(leader.node()));
                for (ReplicaId member : members.replicas()) {
                    if (members.isVoter(member) || view.roleView().role() == Role.LEADER) {
                        missing.add(member.node());
                    }
                    if (!hasLeader && members.isVoter(member) && !member.isWitness()) {
                        needed.add(member.node());
                    }
                }
            }
        }
        missing.remove(self);
        connected.forEach(missing::remove);
        if (missing.isEmpty()) {
            return List.of(HostFinding.ok(NODES, "all members are connected"));
        }
        return missing.stream()
                .map(
                        node ->
                                HostFinding.warning(
                                        NODES,
                                        "there is no connection to the member " + node,
                                        needed.contains(node) ? KEEP_NODE : REPLACE_NODE))
                .toList();
    }

    /**
     * Checks the groups, given in the order of their names.
     *
     * @param managed the groups whose manager passes through even numbers of voters, and reports it
     *     if a change does not finish
     */
    public static List<HostFinding> voters(Map<String, GroupView> groups, Set<String> managed) {
        Map<Integer, List<String>> even = new TreeMap<>();
        List<String> onWitness = new ArrayList<>();
        List<String> unknown = new ArrayList<>();
        groups.forEach(
                (name, view) -> {
                    Configuration configuration = view.configuration();
                    if (configuration == null || configuration.membership().isJoint()) {
                        unknown.add(name);
                    } else if (configuration.membership().voters().size() % 2 == 0
                            && !managed.contains(name)) {
                        even.computeIfAbsent(
                                        configuration.membership().voters().size(),
                                        size -> new ArrayList<>())
                                .add(name);
                    }
                    if (view.runsOnWitness()) {
                        onWitness.add(name);
                    }
                });
        List<HostFinding> findings = new ArrayList<>();
        even.forEach((size, names) -> findings.add(even(size, names)));
        if (!onWitness.isEmpty()) {
            findings.add(
                    HostFinding.warning(
                                    VOTERS,
                                    "commits depend on a witness, so they are on fewer disks than usual, in "
                                            + Phrases.groups(onWitness),
                                    "Start the full replica that is down, or repair"
                                            + " its slow disk or link. Keep this node and its"
                                            + " data directory: it may hold the only copy of"
                                            + " the latest writes.")
                            .inGroup(onWitness.get(0)));
        }
        if (!unknown.isEmpty()) {
            findings.add(
                    HostFinding.notChecked(
                            VOTERS,
                            "the voters are changing or unknown in " + Phrases.groups(unknown)));
        } else if (findings.isEmpty()) {
            findings.add(
                    HostFinding.ok(
                            VOTERS,
                            managed.isEmpty()
                                    ? "no group has an even number of voters"
                                    : "no unmanaged group has an even number of voters"));
        }
        return findings;
    }

    /** Reports the groups with one voter, if enough hosts run to survive the loss of one. */
    public static List<HostFinding> soleVoters(
            Map<String, GroupView> groups, List<NodeId> connected) {
        List<String> names = new ArrayList<>();
        groups.forEach(
                (name, view) -> {
                    Configuration known = view.configuration();
                    if (known != null
                            && !known.membership().isJoint()
                            && known.membership().voters().size() == 1) {
                        names.add(name);
                    }
                });
        if (names.isEmpty() || connected.size() < 2) {
            return List.of();
        }
        return List.of(
                HostFinding.warning(
                                VOTERS,
                                (names.size() == 1 ? "1 group has" : names.size() + " groups have")
                                        + " only 1 voter, although the cluster has at least 3 hosts: "
                                        + Phrases.some(names),
                                ADD_VOTERS)
                        .inGroup(names.get(0)));
    }

    private static HostFinding even(int size, List<String> groups) {
        return HostFinding.warning(
                        VOTERS,
                        (groups.size() == 1 ? "1 group has " : groups.size() + " groups have ")
                                + size
                                + " voters, which tolerate no more failures than "
                                + (size - 1)
                                + ": "
                                + Phrases.some(groups),
                        size == 2
                                ? "Add a third voter or a witness with 'lockstep members"
                                        + " add NODE --group GROUP'."
                                : "Add a voter or a witness with 'lockstep members add"
                                        + " NODE --group GROUP', or remove one with 'lockstep"
                                        + " members remove NODE --group GROUP'.")
                .inGroup(groups.get(0));
    }
}
