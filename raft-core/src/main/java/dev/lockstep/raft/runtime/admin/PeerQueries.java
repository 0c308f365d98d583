package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.message.CountCopies;
import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.RequestLogTime;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.loop.CoreScheduler;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Obtains facts from other replicas that are more recent than the request for them. A request may
 * get no response, so callers repeat it. The IDs are negative, like that of a {@link LeaderProbe},
 * and so differ from those of proposals and reads. Confined to the core loop.
 */
final class PeerQueries {
    private final CoreScheduler loop;
    private final AdminOwner replica;
    private final Map<Long, BiConsumer<ReplicaId, ProposalReply>> probes = new HashMap<>();
    private final Map<Long, LongConsumer> reads = new HashMap<>();
    private final Map<Asked, List<Consumer<ReplicaId>>> identities = new HashMap<>();

    private record Asked(NodeId node, long nanos) {}

    PeerQueries(CoreScheduler loop, AdminOwner replica) {
        this.loop = loop;
        this.replica = replica;
    }

    /**
     * Finds the incarnation that runs on a node, by asking for its log time. A replica responds to
     * that in any role, even before its first term, and echoes the time of the request.
     */
    void identify(NodeId node, Consumer<ReplicaId> onResponse) {
        Asked asked = new Asked(node, loop.clock().nanoTime());
        identities.computeIfAbsent(asked, key -> new ArrayList<>()).add(onResponse);
        expire(identities, asked);
        boolean unused = replica.sendSoon(Outbox.anyOn(node), new RequestLogTime(asked.nanos()));
    }

    /** Sends a {@link CountCopies} request to the nodes. */
    void probe(Collection<NodeId> nodes, long index, BiConsumer<ReplicaId, ProposalReply> onReply) {
        CountCopies probe = new CountCopies(register(probes, onReply), index);
        for (NodeId node : nodes) {
            boolean unused = replica.sendSoon(Outbox.anyOn(node), probe);
        }
    }

    /** Obtains an index that covers everything committed before this call, also on a witness. */
    void readIndex(LongConsumer onIndex) {
        replica.step(new Event.Read(register(reads, onIndex), false));
    }

    private <T> long register(Map<Long, T> pending, T callback) {
        long id = ~replica.nextId();
        pending.put(id, callback);
        expire(pending, id);
        return id;
    }

    private <K> void expire(Map<K, ?> pending, K key) {
        loop.after(replica.options().proposalTimeout().toNanos(), () -> pending.remove(key));
    }

    /** Handles the reply and returns true if it belongs to {@link #identify}. */
    boolean replied(ReplicaId from, LogTimeReply reply) {
        List<Consumer<ReplicaId>> callbacks =
                identities.remove(new Asked(from.node(), reply.sentNanos()));
        if (callbacks != null) {
            callbacks.forEach(each -> each.accept(from));
        }
        return callbacks != null;
    }

    /** Handles the reply and returns true if it belongs to a probe of this class. */
    boolean replied(ReplicaId from, ProposalReply reply) {
        BiConsumer<ReplicaId, ProposalReply> callback = probes.get(reply.id());
        if (callback != null) {
            callback.accept(from, reply);
        }
        return callback != null;
    }

    void readReady(Effect.ReadReady effect) {
        LongConsumer callback = reads.remove(effect.id());
        if (callback != null) {
            callback.accept(effect.index());
        }
    }

    /** Ignores the responses to all requests so far. */
    void clear() {
        probes.clear();
        reads.clear();
        identities.clear();
    }
}
