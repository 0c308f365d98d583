package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.loop.MessageSender;
import dev.lockstep.raft.runtime.options.OptionsSource;
import dev.lockstep.raft.runtime.peer.PeerRequest;
import dev.lockstep.raft.runtime.peer.PeerRequestFormat;
import dev.lockstep.raft.runtime.peer.PendingRequests;
import dev.lockstep.raft.runtime.proposal.MemberReleases;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** The replica that runs administrative requests. */
public interface AdminOwner extends OptionsSource, MessageSender {
    CoreStatus core();

    GroupId group();

    PendingRequests pending();

    /**
     * Finds the incarnation that runs on a node, in any role. There may be no response, or two: a
     * custom transport may drop the first request, and a new replica before 0.8 ignores the second.
     */
    default void identify(NodeId node, long nowNanos, Consumer<ReplicaId> onResponse) {
        PeerRequest.LogTime first = new PeerRequest.LogTime(nowNanos);
        PeerRequest.Leadership second = PeerRequestFormat.leadership(nextId());
        pending().expectSender(node, first, options().proposalTimeout(), onResponse);
        pending().expectSender(second, options().proposalTimeout(), onResponse);
        boolean unused = sendSoon(Outbox.anyOn(node), first.toMessage());
        unused = sendSoon(Outbox.anyOn(node), second.toMessage());
    }

    /** Obtains an index that covers everything committed before this call, also on a witness. */
    default void readIndex(LongConsumer onIndex) {
        long id = pending().expectReadIndex(nextId(), options().proposalTimeout(), onIndex);
        step(new Event.Read(id, false));
    }

    /** Delivers an event to the core. */
    void step(Event event);

    /** Returns whether each known host is connected. */
    Map<NodeId, Boolean> connections();

    /** Starts connecting to a host that is not listed, if the resolver knows it. */
    void dial(NodeId node);

    MemberReleases releases();

    /** Returns a request ID that this replica has not used. */
    long nextId();

    /** Reports a configuration to the application in place of the current one. */
    void report(Configuration configuration);
}
