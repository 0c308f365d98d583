package dev.lockstep.raft.runtime.witness;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.peer.PeerRequest.NodeRole;
import dev.lockstep.raft.runtime.peer.PeerRequestFormat;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.Map;

/**
 * Asks for and tells the names of open groups, which frames carry only as keys. A leader also tells
 * the role of the node that asks. Confined to the first core loop.
 */
public record GroupNames(CoreLoop loop, HostIdentity identity, Map<Long, GroupHandle> open) {
    /** In place of a key, asks for one reply per open group. */
    static final long ALL = 0;

    public void ask(NodeId node, long key) {
        send(node, key, PeerRequestFormat.GROUP_NAME.toMessage());
    }

    void respond(NodeId to, long key) {
        if (key == ALL) {
            open.keySet().forEach(each -> reply(to, each));
        } else {
            reply(to, key);
        }
    }

    private void reply(NodeId to, long key) {
        GroupHandle group = open.get(key);
        String name = null;
        NodeRole role = null;
        if (group != null && !group.context().isClosing()) {
            name = group.group().name();
            Configuration known = group.view().configuration();
            if (known != null && group.view().roleView().role() == Role.LEADER) {
                role = roleOf(to, known.membership());
            }
        }
        send(to, key, PeerRequestFormat.encodeGroupName(name, role));
    }

    private void send(NodeId to, long key, Message message) {
        loop.send(to, new ReplicaId(identity.node(), identity.incarnation()), key, message);
    }

    private static NodeRole roleOf(NodeId node, Membership members) {
        if (members.on(node) == null) {
            return NodeRole.NONE;
        }
        boolean votes =
                members.replicas().stream()
                        .anyMatch(each -> each.node().equals(node) && members.isVoter(each));
        if (votes) {
            return NodeRole.VOTER;
        }
        boolean joins = members.joining().stream().anyMatch(each -> each.node().equals(node));
        return joins && members.voters().size() % 2 == 0 ? NodeRole.COMPLETING : NodeRole.LEARNER;
    }
}
