package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.peer.PeerRequest;
import dev.lockstep.raft.runtime.peer.PeerRequestFormat;
import dev.lockstep.raft.runtime.peer.PendingRequests;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StoredReplica;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Asks the other hosts which groups they store. Thread-safe. */
public final class GroupCensus {
    private static final long NO_GROUP = 0;

    /** A peer that is silent for this many election timeouts has also lost its leaderships. */
    private static final int TIMEOUTS = 2;

    private final CoreLoop loop;
    private final LogStore store;
    private final ReplicaId self;
    private final List<NodeId> peers;
    private final Collection<GroupHandle> open;
    private final AtomicLong requests = new AtomicLong();
    public final PendingRequests pending;

    private record Reply(NodeId from, @Nullable List<String> names) {}

    /** The nodes that store each group, and those that did not list their groups. */
    public record Result(Map<GroupId, List<NodeId>> hosts, List<NodeId> silent) {}

    public GroupCensus(
            CoreLoop loop, LogStore store, List<NodeId> peers, Collection<GroupHandle> open) {
        this.loop = loop;
        this.pending = new PendingRequests(loop.timer);
        this.store = store;
        this.self = new ReplicaId(store.identity().node(), store.identity().incarnation());
        this.peers = peers;
        this.open = open;
    }

    /** Lists the stored groups for a peer. Called on the first core loop. */
    public void respond(NodeId to, PeerRequest.StoredGroups request) {
        loop.send(to, self, NO_GROUP, PeerRequestFormat.encodeStoredGroups(request.id(), stored()));
    }

    /** Lists the groups with a stored full replica, which omits those yet to be bootstrapped. */
    private List<GroupId> stored() {
        return store.replicas().stream()
                .filter(each -> !each.replica().isWitness())
                .map(StoredReplica::group)
                .toList();
    }

    /** Asks the connected hosts, and waits for their replies. Not for the host's own threads. */
    public Result take() throws InterruptedException {
        PeerRequest.StoredGroups request =
                PeerRequestFormat.storedGroups(requests.incrementAndGet());
        BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
        BlockingQueue<List<NodeId>> asked = new LinkedBlockingQueue<>();
        long waitNanos = TIMEOUTS * loop.failureDetector().electionTimeoutNanos();
        Map<GroupId, List<NodeId>> hosts = new TreeMap<>();
        stored().forEach(group -> add(hosts, group, self.node()));
        Set<NodeId> silent = knownNodes();
        pending.expect(request, (from, names) -> replies.add(new Reply(from.node(), names)));
        try {
            loop.post(() -> asked.add(ask(request)));
            List<NodeId> connected = asked.poll(waitNanos, TimeUnit.NANOSECONDS);
            Set<NodeId> awaited = new TreeSet<>(connected == null ? List.of() : connected);
            silent.addAll(awaited);
            while (!awaited.isEmpty()) {
                Reply reply = replies.poll(waitNanos, TimeUnit.NANOSECONDS);
                if (reply == null) {
                    break;
                }
                List<String> names = reply.names();
                if (awaited.remove(reply.from()) && names != null) {
                    silent.remove(reply.from());
                    names.forEach(name -> add(hosts, GroupId.of(name), reply.from()));
                }
            }
        } finally {
            pending.forget(request.id());
        }
        return new Result(hosts, List.copyOf(silent));
    }

    private List<NodeId> ask(PeerRequest.StoredGroups request) {
        List<NodeId> connected = List.copyOf(loop.peers().connected());
        connected.forEach(node -> loop.send(node, self, NO_GROUP, request.toMessage()));
        return connected;
    }

    private Set<NodeId> knownNodes() {
        Set<NodeId> nodes = new TreeSet<>(peers);
        for (GroupHandle group : open) {
            Configuration known = group.view().configuration();
            if (known != null) {
                known.membership().replicas().forEach(member -> nodes.add(member.node()));
            }
        }
        nodes.remove(self.node());
        return nodes;
    }

    private static void add(Map<GroupId, List<NodeId>> hosts, GroupId group, NodeId node) {
        hosts.computeIfAbsent(group, unused -> new ArrayList<>()).add(node);
    }
}
