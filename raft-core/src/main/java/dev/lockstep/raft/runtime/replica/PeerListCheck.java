package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.turn.GroupContext;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Warns when a node was added to {@code peers} but not to the group. Such a node lists itself as an
 * initial voter of a group that was bootstrapped without it. A node that joins, or that was left
 * out on purpose, does not list itself. Confined to the core loop.
 */
final class PeerListCheck {
    private static final Logger LOG = Loggers.of(PeerListCheck.class);

    /** Leaves time for a {@code changeMembers} call that follows {@code open}. */
    private static final int GRACE_ELECTION_TIMEOUTS = 2;

    private static final String REMEDY =
            "Editing peers does not change the members of an existing group. Add each new node with"
                    + " 'lockstep members add NODE --all-groups', or with 'lockstep members"
                    + " replace NODE NEW_NODE --all-groups' if it replaces a lost one. In code,"
                    + " call RaftHost.join(...) instead of open(...), or changeMembers(...)";

    private final CoreStatus core;
    private final GroupContext group;

    private @Nullable Membership latest;

    /** Nodes in the earlier configurations seen since the replica was opened. */
    private Set<NodeId> earlierMembers = Set.of();

    private Set<NodeId> suspects = Set.of();

    PeerListCheck(CoreStatus core, GroupContext group) {
        this.core = core;
        this.group = group;
    }

    void configurationChanged(Configuration now) {
        boolean first = latest == null;
        if (latest != null && !latest.equals(now.membership())) {
            earlierMembers = seenMembers();
        }
        latest = now.membership();
        NodeId self = core.self().node();
        List<NodeId> listed = core.foundingState().initialNodes();
        if (!first || group.isManaged() || !listed.contains(self) || !isInitial(now)) {
            return;
        }
        Set<NodeId> seenMembers = seenMembers();
        if (!seenMembers.contains(self)) {
            suspect(self);
        } else if (!seenMembers.containsAll(listed)) {
            // Not a warning: these nodes may be about to join.
            group.log()
                    .info(
                            LOG,
                            "{} on {}: the peers are {}, but the members are {}. {}",
                            group.group(),
                            self,
                            listed,
                            List.copyOf(seenMembers),
                            REMEDY);
        }
    }

    private Set<NodeId> seenMembers() {
        Set<NodeId> seen = new TreeSet<>(earlierMembers);
        if (latest != null) {
            latest.replicas().forEach(member -> seen.add(member.node()));
        }
        return seen;
    }

    void received(NodeId from, FoundingState theirs) {
        Configuration now = group.view().configuration();
        // A removed member also announces itself, but it holds the bootstrap record, and the
        // membership has changed.
        if (now != null
                && now.membership().contains(core.self())
                && theirs.initialNodes().contains(from)
                && (theirs.founding() == null || isInitial(now))) {
            suspect(from);
        }
    }

    private static boolean isInitial(Configuration configuration) {
        return configuration.index() == 0;
    }

    private void suspect(NodeId node) {
        if (!group.isManaged() && !suspects.contains(node) && !seenMembers().contains(node)) {
            suspects = new TreeSet<>(suspects);
            suspects.add(node);
            long graceNanos = GRACE_ELECTION_TIMEOUTS * group.options().electionTimeout().toNanos();
            group.coreLoop().after(graceNanos, () -> warnUnlessAdded(node));
        }
    }

    private void warnUnlessAdded(NodeId node) {
        NodeId self = core.self().node();
        Configuration now = group.view().configuration();
        // A new member hears from the leader before it receives the entry that added it.
        boolean added =
                seenMembers().contains(node) || (node.equals(self) && core.leader() != null);
        if (!added && now != null && core.fault() == null && group.refusal() == null) {
            group.log()
                    .warn(
                            LOG,
                            "{} on {}: {} has opened the group but is not a member, so it has no"
                                    + " vote and receives no data. The last known voters are {}. {}",
                            group.group(),
                            self,
                            node,
                            now.membership().voters().stream().map(ReplicaId::node).toList(),
                            REMEDY);
        }
    }
}
