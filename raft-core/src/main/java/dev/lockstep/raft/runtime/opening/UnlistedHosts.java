package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;

/**
 * Connects a host to the members of its groups that are not among its peers, and finds out for
 * which of them it would have no address after a restart. Thread-safe.
 */
public final class UnlistedHosts implements RaftListener {
    private static final Logger LOG = Loggers.of(UnlistedHosts.class);

    private final NodeId self;
    private final Peers peers;
    private final Transport transport;
    private final Executor lookups;
    private final Consumer<Set<NodeId>> onUnresolved;

    /** The unlisted nodes that have shared a group with this host since it started. */
    private final Set<NodeId> members = ConcurrentHashMap.newKeySet();

    /** The nodes that are being added, and whose addresses are being looked up. */
    private final Set<NodeId> resolving = ConcurrentHashMap.newKeySet();

    private final AtomicInteger requestedLookups = new AtomicInteger();

    /**
     * Creates the tracker of one host.
     *
     * @param lookups runs the resolver, which may block
     * @param onUnresolved receives the members that this host could not dial by itself
     */
    public UnlistedHosts(
            NodeId self,
            Peers peers,
            Transport transport,
            Executor lookups,
            Consumer<Set<NodeId>> onUnresolved) {
        this.self = self;
        this.peers = peers;
        this.transport = transport;
        this.lookups = lookups;
        this.onUnresolved = onUnresolved;
    }

    /** A new replica replays old configurations, whose members may be long gone. */
    @Override
    public void configurationChanged(GroupId group, Configuration now) {
        if (now.membership().on(self) == null) {
            return;
        }
        boolean hasNews = false;
        for (ReplicaId member : now.membership().replicas()) {
            if (!peers.nodes().contains(member.node())) {
                hasNews |= members.add(member.node());
                transport.connectUnlisted(member.node());
            }
        }
        if (hasNews) {
            lookUpMembers();
        }
    }

    boolean isMember(NodeId node) {
        return members.contains(node);
    }

    /** Starts connecting to a node, and returns whether the transport can. */
    boolean connect(NodeId node) {
        return transport.connectUnlisted(node);
    }

    /** Connects to a node that is being added, unless the resolver has no address for it. */
    public void dialIfResolved(NodeId node) {
        if (!peers.nodes().contains(node) && resolving.add(node)) {
            try {
                lookups.execute(
                        () -> {
                            boolean unused = resolves(node) && connect(node);
                            resolving.remove(node);
                        });
            } catch (OutOfMemoryError atThreadLimit) {
                resolving.remove(node); // the next call tries again
            }
        }
    }

    /** Returns whether the resolver has an address for a node. May block. */
    boolean resolves(NodeId node) {
        try {
            return peers.resolver().resolve(node) != null;
        } catch (IOException | RuntimeException e) {
            LOG.debug("{}: cannot resolve the address of {}", self, node, e);
            return false;
        }
    }

    /** Asks the resolver for all members in the background, in one task at a time. */
    public void lookUpMembers() {
        if (requestedLookups.getAndIncrement() == 0) {
            try {
                lookups.execute(this::lookUp);
            } catch (OutOfMemoryError atThreadLimit) {
                requestedLookups.set(0); // the next call tries again
            }
        }
    }

    private void lookUp() {
        int requests;
        do {
            requests = requestedLookups.get();
            Set<NodeId> unresolved = new TreeSet<>(members);
            unresolved.removeIf(node -> resolves(node) && transport.connectUnlisted(node));
            onUnresolved.accept(unresolved);
        } while (requestedLookups.addAndGet(-requests) > 0);
    }
}
