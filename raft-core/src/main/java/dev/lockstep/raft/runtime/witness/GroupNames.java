package dev.lockstep.raft.runtime.witness;

import dev.lockstep.raft.message.AttributesReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.RequestAttributes;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.capability.AttributeExchange;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.monitor.Participation.NodeRole;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Asks for and tells the names of open groups, which frames carry only as keys. A leader also tells
 * the role of the node that asks. The exchange uses the attribute messages with an even ID, which
 * {@link AttributeExchange} never draws. Confined to the first core loop.
 */
public final class GroupNames {
    /** In place of a key, asks for one reply per open group. */
    static final long ALL = 0;

    private static final long ID = 2;
    private static final String NAME = "group";
    private static final String ROLE = "role";

    private final CoreLoop loop;
    private final ReplicaId self;
    private final Map<Long, GroupHandle> open;

    public GroupNames(CoreLoop loop, HostIdentity identity, Map<Long, GroupHandle> open) {
        this.loop = loop;
        this.self = new ReplicaId(identity.node(), identity.incarnation());
        this.open = open;
    }

    static boolean isRequest(Message message) {
        return message instanceof RequestAttributes request && request.id() == ID;
    }

    static boolean isReply(Message message) {
        return message instanceof AttributesReply reply && reply.id() == ID;
    }

    /**
     * Returns the group that a reply names, or null if it is not open on the sender.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    static @Nullable GroupId groupIn(AttributesReply reply) {
        String name = reply.attributes().get(NAME);
        return name == null ? null : GroupId.of(name);
    }

    /** Returns the role that a reply gives this node, or null unless a leader has sent one. */
    static @Nullable NodeRole roleIn(AttributesReply reply) {
        String name = reply.attributes().get(ROLE);
        return Stream.of(NodeRole.values())
                .filter(role -> role.name().equals(name))
                .findAny()
                .orElse(null);
    }

    public void ask(NodeId node, long key) {
        loop.send(node, self, key, new RequestAttributes(ID, 0));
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
        Map<String, String> fields = new TreeMap<>();
        if (group != null && !group.context().isClosing()) {
            fields.put(NAME, group.group().name());
            Configuration known = group.view().configuration();
            if (known != null && group.view().roleView().role() == Role.LEADER) {
                fields.put(ROLE, roleOf(to, known.membership()).name());
            }
        }
        loop.send(to, self, key, new AttributesReply(ID, fields));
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
