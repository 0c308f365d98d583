package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.LogStore;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a host can reach the initial voters of a group, and connects to them. Thread-safe.
 */
public final class FounderCheck {
    private static final Logger LOG = LoggerFactory.getLogger(HostGroups.class);

    private final List<NodeId> listed;
    private final LogStore store;
    private final UnlistedHosts unlisted;
    private final Supplier<List<NodeId>> connected;
    private final Predicate<NodeId> wasSeen;

    /** Each is logged once, not once per group. */
    private final Set<NodeId> ignored = ConcurrentHashMap.newKeySet();

    /**
     * Creates the check of one host.
     *
     * @param wasSeen tells whether a node has belonged to the cluster, also before a restart
     */
    public FounderCheck(
            List<NodeId> listed,
            LogStore store,
            UnlistedHosts unlisted,
            Supplier<List<NodeId>> connected,
            Predicate<NodeId> wasSeen) {
        this.listed = listed;
        this.store = store;
        this.unlisted = unlisted;
        this.connected = connected;
        this.wasSeen = wasSeen;
    }

    /**
     * Returns the initial voters to use. Asks the resolver only if the call would otherwise fail.
     *
     * @throws IllegalArgumentException if the group could never be bootstrapped or found
     */
    List<NodeId> check(GroupId group, List<NodeId> named) {
        if (!named.isEmpty() && listed.containsAll(named)) {
            return named;
        }
        // A host that is not a founder never bootstraps, so it needs no founder that has left.
        boolean founds = named.contains(store.identity().node());
        List<NodeId> known = named.stream().filter(this::isAtHand).toList();
        if (founds || known.isEmpty()) {
            known = named.stream().filter(node -> isAtHand(node) || isDialled(node)).toList();
        }
        if (known.isEmpty() || (founds && known.size() < named.size())) {
            if (named.isEmpty() || !isStored(group)) {
                throw unknown(group, named, known);
            }
            return named; // it was bootstrapped, and connects to its present members
        }
        for (NodeId founder : named) {
            if (!known.contains(founder) && !wasSeen.test(founder) && ignored.add(founder)) {
                LOG.warn(
                        "Ignoring founder {} of group {}: it is not among the peers {}."
                                + " That is harmless if it has left the cluster; otherwise correct"
                                + " the founders or the peers",
                        founder,
                        group,
                        listed);
            }
        }
        return known;
    }

    private boolean isAtHand(NodeId node) {
        return listed.contains(node) || connected.get().contains(node);
    }

    private boolean isDialled(NodeId node) {
        return (unlisted.isMember(node) || wasSeen.test(node) || unlisted.resolves(node))
                && unlisted.connect(node);
    }

    private boolean isStored(GroupId group) {
        return store.replicas().stream().anyMatch(replica -> replica.group().equals(group));
    }

    private IllegalArgumentException unknown(
            GroupId group, List<NodeId> named, List<NodeId> known) {
        String remedy =
                named.isEmpty()
                        ? ". To wait until a member adds this node, call openWithoutBootstrap(...)"
                        : ". A node that is not listed must have joined the cluster or be known to"
                                + " the PeerResolver, and the transport must connect to unlisted"
                                + " nodes. That does not hold for "
                                + named.stream().filter(node -> !known.contains(node)).toList();
        return new IllegalArgumentException(
                "the founders (initial voters) of group "
                        + group
                        + " must be a non-empty subset of the peers "
                        + listed
                        + ": "
                        + named
                        + remedy);
    }
}
