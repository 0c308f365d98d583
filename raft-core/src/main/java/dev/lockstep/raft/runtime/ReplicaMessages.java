package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.CountCopies;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.RequestChange;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.Envelope;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What one replica hears from others, and says to them. In the host's loop only. */
final class ReplicaMessages {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaMessages.class);

    private final Replica replica;

    /** Appends that the transport has not taken since the last batch. */
    private final List<Event.Unsent> unsent = new ArrayList<>();

    ReplicaMessages(Replica replica) {
        this.replica = replica;
    }

    // ---- heard ----

    /** A message waits for this group's turn. */
    void arrived(ReplicaId from, Message message) {
        replica.turn.add(
                new GroupTurn.Errand(replica.turn) {
                    @Override
                    void perform() {
                        receive(from, message);
                    }
                },
                true);
    }

    private void receive(ReplicaId from, Message message) {
        replica.sleeper().suspectWhomTheHostDoes();
        if (message instanceof RequestChange asked) {
            replica.administration.changeFor(
                    new Ticket(from, asked.id()),
                    replica.answers.to(from, asked.id()),
                    replica.handle.drawId(),
                    asked.change());
        } else if (message instanceof CountCopies count) {
            ReplyCompletion answer = replica.answers.to(from, count.id());
            if (replica.leads()) {
                answer.done(count.index(), Payload.of((long) replica.copies(count.index())));
            } else {
                answer.notLeader();
            }
        } else if (message instanceof ForwardProposal forward
                && (replica.handle.life().isClosing() || replica.core.fault() != null)) {
            replica.answers.to(from, forward.id()).notLeader(); // its successor's to append
        } else if (message instanceof ForwardProposal forward
                && replica.handle.shedding().isOneTooMany()) {
            replica.answers.to(from, forward.id()).notDone(replica.proposals.overloaded());
        } else if (message instanceof ProposalReply reply
                && (replica.administration.replied(from, reply) || replica.copies.replied(reply))) {
            replica.turn.touch();
        } else if (message instanceof ProposalReply reply) {
            long now = replica.host.clock().nanoTime();
            if (reply.outcome() == ProposalReply.Outcome.OVERLOADED) {
                replica.handle.shedding().refusedElsewhere(Proposals.hintOf(reply), now);
            }
            if (replica.proposals.replied(
                    from, reply, replica.handle.callbacks().endLoop()::execute, now)) {
                // Or it would be sent to and fro until another leader is known.
                replica.effects.retryLater();
            }
            replica.turn.touch();
        } else if (message instanceof EntryCopy copy && !replica.loader.isCopy(copy.entry())) {
            replica.log()
                    .warn(
                            LOG,
                            "{} sent {} another entry {} of {} than this log held; it isn't used",
                            from,
                            replica.core.self(),
                            copy.entry().position(),
                            replica.group);
        } else {
            if (replica.meter != null) {
                replica.meter.received(from, message);
            }
            replica.step(new Event.Received(from, message));
            if (message instanceof FoundingState state) {
                replica.peerList.received(from.node(), state);
            }
        }
    }

    // ---- said ----

    /** What waited for the disk; nothing leaves a replica that has stopped. */
    void sendDurable(List<Effect.Send> released) {
        if (replica.isSilenced()) {
            return;
        }
        for (int i = 0; i < released.size(); i++) {
            send(released.get(i));
        }
    }

    void send(Effect.Send effect) {
        if (!send(effect.to(), effect.message())
                && effect.message() instanceof AppendEntries append) {
            unsent.add(new Event.Unsent(effect.to(), append));
        }
    }

    boolean send(ReplicaId to, Message message) {
        boolean sent =
                replica.host.send(
                        to.node(), new Envelope(replica.key(), replica.core.self(), message));
        if (sent && replica.meter != null) {
            replica.meter.sent(to, message);
        }
        return sent;
    }

    boolean sendSoon(ReplicaId to, Message message) {
        replica.turn.touch(); // so that the network is flushed
        return send(to, message);
    }

    void sendChunk(ReplicaId to, SnapshotChunk chunk) {
        if (!replica.isSilenced()) {
            send(to, chunk);
            replica.turn.touch(); // so that the network is flushed
        }
    }

    /** Tells the core what hasn't left, so that it is sent again. */
    void tellUnsent() {
        if (!unsent.isEmpty()) {
            unsent.forEach(replica::step);
            unsent.clear();
        }
    }
}
