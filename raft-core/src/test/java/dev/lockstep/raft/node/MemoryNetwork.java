package dev.lockstep.raft.node;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Delivers envelopes between hosts in one process, for tests of the runtime. Provides no loop. */
public final class MemoryNetwork {
    private final Map<NodeId, Transport.Receiver> hosts = new ConcurrentHashMap<>();
    private final Set<NodeId> cut = ConcurrentHashMap.newKeySet();

    private final Map<NodeId, Set<ReplicaId>> heard = new ConcurrentHashMap<>();

    /** Returns the replicas whose messages a host has received. */
    Set<ReplicaId> heardBy(String node) {
        return Set.copyOf(heard.getOrDefault(NodeId.of(node), Set.of()));
    }

    /** Nothing reaches or leaves that host until {@link #join}. */
    void cut(NodeId node) {
        cut.add(node);
    }

    void join(NodeId node) {
        cut.remove(node);
    }

    /** Connects the running hosts of both networks. */
    public void connectTo(MemoryNetwork other) {
        Map<NodeId, Transport.Receiver> left = Map.copyOf(hosts);
        Map<NodeId, Transport.Receiver> right = Map.copyOf(other.hosts);
        hosts.putAll(right);
        other.hosts.putAll(left);
        left.values().forEach(receiver -> right.keySet().forEach(receiver::connected));
        right.values().forEach(receiver -> left.keySet().forEach(receiver::connected));
    }

    public Transport transport() {
        return new Transport() {
            private @Nullable NodeId self;

            @Override
            public void start(HostIdentity identity, Peers peers, Receiver receiver) {
                self = identity.node();
                // Hosts in one process share no old copies, so each only shows that it checks
                // boots.
                CompletableFuture<Fault> checked = new CompletableFuture<>();
                receiver.peerBoots().meet(identity, checked::complete);
                checked.join();
                hosts.forEach(
                        (node, other) -> {
                            receiver.connected(node);
                            other.connected(self);
                        });
                hosts.put(identity.node(), receiver);
            }

            @Override
            public @Nullable EventLoop loop() {
                return null;
            }

            @Override
            public boolean send(NodeId to, Envelope envelope) {
                Receiver receiver = hosts.get(to);
                if (receiver == null) {
                    return false;
                }
                if (!cut.contains(to) && !cut.contains(self)) {
                    receiver.received(envelope);
                    heard.computeIfAbsent(to, node -> ConcurrentHashMap.newKeySet())
                            .add(envelope.from());
                }
                return true;
            }

            @Override
            public void flush() {}

            @Override
            public void close() {
                hosts.remove(self);
                hosts.values().forEach(other -> other.disconnected(self));
            }
        };
    }
}
