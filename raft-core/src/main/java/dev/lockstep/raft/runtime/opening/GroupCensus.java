package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.message.AttributesReply;
import dev.lockstep.raft.message.RequestAttributes;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StoredReplica;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Asks the other hosts which groups they store. The exchange uses the attribute messages with
 * negative even IDs, which no other exchange draws. An older host replies with its attributes, and
 * so without a list. Thread-safe.
 */
public final class GroupCensus {
    private static final long NO_GROUP = 0;
    private static final String NAMES = "lockstep.groups";

    /** As much as an attribute reply may hold of observations. A longer list is not sent. */
    private static final int MAX_BYTES = 256 << 10;

    /** A peer that is silent for this many election timeouts has also lost its leaderships. */
    private static final int TIMEOUTS = 2;

    private final CoreLoop loop;
    private final LogStore store;
    private final ReplicaId self;
    private final List<NodeId> peers;
    private final Collection<GroupHandle> open;
    private final AtomicLong lastId = new AtomicLong();
    private final Map<Long, BlockingQueue<Reply>> pending = new ConcurrentHashMap<>();

    private record Reply(NodeId from, @Nullable String names) {}

    /** The nodes that store each group, and those that did not list their groups. */
    public record Result(Map<GroupId, List<NodeId>> hosts, List<NodeId> silent) {}

    public GroupCensus(
            CoreLoop loop, LogStore store, List<NodeId> peers, Collection<GroupHandle> open) {
        this.loop = loop;
        this.store = store;
        this.self = new ReplicaId(store.identity().node(), store.identity().incarnation());
        this.peers = peers;
        this.open = open;
    }

    /** Looks at an incoming message, and returns whether it belongs to this exchange. */
    public boolean consumes(Envelope envelope) {
        NodeId from = envelope.from().node();
        if (envelope.message() instanceof RequestAttributes request && isOwn(request.id())) {
            loop.post(() -> respond(from, request.id()));
            return true;
        }
        if (envelope.message() instanceof AttributesReply reply && isOwn(reply.id())) {
            BlockingQueue<Reply> replies = pending.get(reply.id());
            if (replies != null) {
                replies.add(new Reply(from, reply.attributes().get(NAMES)));
            }
            return true;
        }
        return false;
    }

    private static boolean isOwn(long id) {
        return id < 0 && id % 2 == 0;
    }

    private void respond(NodeId to, long id) {
        String names = stored().stream().map(GroupId::name).collect(Collectors.joining(" "));
        Map<String, String> reply = names.length() > MAX_BYTES ? Map.of() : Map.of(NAMES, names);
        loop.send(to, self, NO_GROUP, new AttributesReply(id, reply));
    }

    /** The store omits a group that has yet to be bootstrapped. */
    private List<GroupId> stored() {
        return store.replicas().stream()
                .filter(each -> !each.replica().isWitness())
                .map(StoredReplica::group)
                .toList();
    }

    /** Asks the connected hosts, and waits for their replies. Not for the host's own threads. */
    public Result take() throws InterruptedException {
        long id = lastId.addAndGet(-2);
        BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
        BlockingQueue<List<NodeId>> asked = new LinkedBlockingQueue<>();
        long waitNanos = TIMEOUTS * loop.failureDetector().electionTimeoutNanos();
        Map<GroupId, List<NodeId>> hosts = new TreeMap<>();
        stored().forEach(group -> add(hosts, group, self.node()));
        Set<NodeId> silent = knownNodes();
        pending.put(id, replies);
        try {
            loop.post(() -> asked.add(ask(id)));
            List<NodeId> connected = asked.poll(waitNanos, TimeUnit.NANOSECONDS);
            Set<NodeId> awaited = new TreeSet<>(connected == null ? List.of() : connected);
            silent.addAll(awaited);
            while (!awaited.isEmpty()) {
                Reply reply = replies.poll(waitNanos, TimeUnit.NANOSECONDS);
                if (reply == null) {
                    break;
                }
                String names = reply.names();
                if (awaited.remove(reply.from()) && names != null) {
                    silent.remove(reply.from());
                    Arrays.stream(names.split(" "))
                            .filter(name -> !name.isEmpty())
                            .forEach(name -> add(hosts, GroupId.of(name), reply.from()));
                }
            }
        } finally {
            pending.remove(id);
        }
        return new Result(hosts, List.copyOf(silent));
    }

    private List<NodeId> ask(long id) {
        List<NodeId> connected = List.copyOf(loop.peers().connected());
        connected.forEach(node -> loop.send(node, self, NO_GROUP, new RequestAttributes(id, 0)));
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
