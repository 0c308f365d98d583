package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.loop.MessageSender;
import dev.lockstep.raft.runtime.monitor.ReplicaMeter;
import dev.lockstep.raft.spi.Envelope;
import org.jspecify.annotations.Nullable;

/** Sends one replica's messages, and measures them. Confined to the core loop. */
public final class ReplicaSender implements MessageSender {
    private final long group;
    private final ReplicaId self;
    private final CoreLoop loop;
    private final GroupTurn turn;
    private final @Nullable ReplicaMeter meter;

    public ReplicaSender(
            GroupId group, ReplicaId self, GroupTurn turn, @Nullable ReplicaMeter meter) {
        this.group = group.key();
        this.self = self;
        this.loop = turn.loop();
        this.turn = turn;
        this.meter = meter;
    }

    /** Queues a message for the next flush, and returns whether the transport accepted it. */
    public boolean send(ReplicaId to, Message message) {
        boolean sent = loop.send(to.node(), new Envelope(group, self, message));
        if (sent && meter != null) {
            meter.sent(to, message);
        }
        return sent;
    }

    @Override
    public boolean sendSoon(ReplicaId to, Message message) {
        turn.schedule(); // so that the network is flushed
        return send(to, message);
    }
}
