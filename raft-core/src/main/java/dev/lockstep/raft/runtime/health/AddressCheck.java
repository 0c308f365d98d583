package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/**
 * Warns of a majority of voters that would not find each other after a restart. One host's lack of
 * an address is harmless, because the other dials it, and hosts pass on the addresses of their
 * peers.
 */
public final class AddressCheck {
    private AddressCheck() {}

    /**
     * Checks the groups, given in the order of their names.
     *
     * @param lacksAddress tells whether the first host could not dial the second
     */
    public static List<HostFinding> run(
            Map<String, GroupView> groups, NodeId self, BiPredicate<NodeId, NodeId> lacksAddress) {
        List<String> names = new ArrayList<>();
        Set<NodeId> unknown = new TreeSet<>();
        groups.forEach(
                (name, view) -> {
                    Configuration known = view.configuration();
                    if (known == null || !view.participation().isVoter()) {
                        return;
                    }
                    List<ReplicaId> voters = known.membership().voters();
                    List<NodeId> apart =
                            voters.stream()
                                    .map(ReplicaId::node)
                                    .filter(node -> lacksAddress.test(self, node))
                                    .filter(node -> lacksAddress.test(node, self))
                                    .toList();
                    if (!apart.isEmpty() && 2 * (apart.size() + 1) > voters.size()) {
                        names.add(name);
                        unknown.addAll(apart);
                    }
                });
        if (names.isEmpty()) {
            return List.of();
        }
        return List.of(
                HostFinding.warning(
                                MemberChecks.NODES,
                                "this host and the voters "
                                        + unknown
                                        + " have no address for each other, so after a restart they"
                                        + " reconnect only through another host. Without one, they"
                                        + " would form no majority in "
                                        + Phrases.groups(names),
                                "Add those nodes to this host's peers, or this node to theirs, and"
                                        + " restart that host. With a PeerResolver, register their"
                                        + " addresses; a custom transport or wrapper must then implement"
                                        + " Transport.connectUnlisted.")
                        .inGroup(names.get(0)));
    }
}
