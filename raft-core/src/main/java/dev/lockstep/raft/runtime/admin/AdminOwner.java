package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.loop.MessageSender;
import dev.lockstep.raft.runtime.options.OptionsSource;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The replica that runs administrative requests. */
public interface AdminOwner extends OptionsSource, MessageSender {
    ReplicaId self();

    /** Delivers an event to the core. */
    void step(Event event);

    /** Returns whether each known host is connected. */
    Map<NodeId, Boolean> connections();

    /** Returns a request ID that this replica has not used. */
    long nextId();

    /** Returns the position of the log's last entry. */
    LogPosition last();

    /** Returns the term at an index of the log or at its base, otherwise -1. */
    long termAt(long index);

    /** Returns the non-member last heard from on a node, if that was since the given time. */
    @Nullable ReplicaId nonMemberOn(NodeId node, long sinceNanos);

    /** Reports a configuration to the application in place of the current one. */
    void report(Configuration configuration);
}
