package dev.lockstep.raft.spi;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.ReplicaId;

/**
 * A message with the routing information needed to deliver it to another host.
 *
 * @param group the group's {@link GroupId#key}
 * @param from the sending replica; its node must be the one identified by the connection's
 *     handshake
 * @param message the message
 */
public record Envelope(long group, ReplicaId from, Message message) {}
