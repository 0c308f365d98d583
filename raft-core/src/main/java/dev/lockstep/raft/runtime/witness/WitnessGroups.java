package dev.lockstep.raft.runtime.witness;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.opening.HostGroups;
import dev.lockstep.raft.runtime.opening.NewGroups;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupTurn;
import dev.lockstep.raft.spi.Envelope;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the groups of the other hosts open on a configured witness, which has no application to
 * open them.
 *
 * <p>The host opens its stored groups when it starts. It asks each host that connects for its
 * groups, and asks the sender of a message for a group that is not open, so the protocol's own
 * retries cover lost replies. A group is closed once all its full replicas respond that they do not
 * have it open. It is never deleted, because those hosts may have started on the wrong directories.
 *
 * <p>Opening decides nothing: a replica votes only after a bootstrap or a membership change has
 * named it. It takes the initial voters from the full replicas that are bootstrapping.
 *
 * <p>Thread-safe. The state is confined to the first core loop.
 */
public final class WitnessGroups {
    private static final Logger LOG = Loggers.of(WitnessGroups.class);

    private final WitnessList listed;
    private final boolean isWitness;
    private final WitnessCheck check;
    private final HostGroups groups;
    private final Map<Long, GroupHandle> open;
    private final CoreLoop loop;
    private final GroupNames names;

    /** For each group without a leader, the hosts that lacked it since the last review. */
    private Map<GroupHandle, Set<NodeId>> lacking = Map.of();

    /** Whether this host is a witness that has started. */
    private volatile boolean active;

    public WitnessGroups(
            WitnessList listed,
            NodeId self,
            WitnessCheck check,
            HostGroups groups,
            Map<Long, GroupHandle> open,
            CoreLoop loop,
            GroupNames names) {
        this.listed = listed;
        this.isWitness = listed.contains(self);
        this.check = check;
        this.groups = groups;
        this.open = open;
        this.loop = loop;
        this.names = names;
    }

    public List<NodeId> listed() {
        return listed.nodes();
    }

    /** Returns whether this host is a configured witness. */
    public boolean isWitness() {
        return isWitness;
    }

    /** Starts to open groups if this host is a witness. */
    public void start() {
        if (isWitness) {
            groups.unopened().forEach(stored -> groups.openAnnounced(stored.group()));
            active = true;
            loop.post(
                    () -> {
                        loop.peers().connected().forEach(this::connected);
                        review();
                    });
        }
    }

    public void connected(NodeId peer) {
        check.connected(peer);
        if (active) {
            loop.post(() -> names.ask(peer, GroupNames.ALL));
        }
    }

    /** Responds to a request for a name. Two witnesses would keep each other's groups open. */
    public void tellName(NodeId to, long key) {
        if (!isWitness) {
            loop.post(() -> names.respond(to, key));
        }
    }

    /** Opens or closes a group, of which a host has told the name or that it lacks it. */
    public void named(NodeId from, long key, @Nullable String name) {
        if (active && key != GroupNames.ALL) {
            loop.post(() -> openOrClose(from, key, name));
        }
    }

    /** Looks at every message for a group, and returns whether it must be dropped. */
    public boolean drops(Envelope envelope) {
        long key = envelope.group();
        ReplicaId from = envelope.from();
        if (active && key != GroupNames.ALL && !open.containsKey(key)) {
            loop.post(() -> names.ask(from.node(), key));
        }
        if (!(envelope.message() instanceof FoundingState state)) {
            return false;
        }
        GroupHandle group = open.get(key);
        if (group == null || group.view().history() != null) {
            return false;
        }
        if (check.refusesFounder(from, state)) {
            return true;
        }
        List<NodeId> founders = state.initialNodes();
        if (isWitness
                && !from.isWitness()
                && state.founding() == null
                && founders.contains(from.node())) {
            GroupTurn turn = group.context().turn();
            turn.post(() -> NewGroups.step(group, new Event.ClusterVoters(founders)));
        }
        return false;
    }

    private void openOrClose(NodeId from, long key, @Nullable String name) {
        GroupHandle handle = open.get(key);
        try {
            GroupId group = name == null ? null : GroupId.of(name);
            if (handle == null && group != null) {
                GroupHandle unused = groups.openAnnounced(group);
                LOG.info("Opened group {} as a witness, because {} runs it", group, from);
            } else if (handle != null && group == null) {
                closeIfUnused(handle, from);
            }
        } catch (IllegalArgumentException e) {
            LOG.warn("Cannot open a group of {} as a witness: {}", from, e.getMessage());
        } catch (IllegalStateException e) {
            LOG.debug("Not opening a group of {} while it or this host closes", from, e);
        }
    }

    private void closeIfUnused(GroupHandle group, NodeId lacks) {
        Set<NodeId> hosts = lacking.get(group);
        if (hosts != null && hosts.add(lacks) && hosts.containsAll(fullHosts(group))) {
            LOG.info("Closing group {} until one of {} opens it again", group.group(), hosts);
            CompletableFuture<Void> unused = group.lifecycle().close(Duration.ZERO);
        }
    }

    private List<NodeId> fullHosts(GroupHandle group) {
        Configuration known = group.view().configuration();
        if (known == null || group.view().history() == null) {
            return groups.peers().stream().filter(node -> !listed.contains(node)).toList();
        }
        return known.membership().replicas().stream()
                .filter(member -> !member.isWitness())
                .map(ReplicaId::node)
                .toList();
    }

    /** Asks, once per election timeout, who still runs the groups that have no leader. */
    private void review() {
        List<NodeId> connected = loop.peers().connected();
        lacking = new HashMap<>();
        open.forEach(
                (key, group) -> {
                    if (group.view().roleView().leader() == null) {
                        lacking.put(group, new HashSet<>());
                        connected.forEach(node -> names.ask(node, key));
                    }
                });
        loop.after(loop.failureDetector().electionTimeoutNanos(), this::review);
    }
}
