package dev.lockstep.raft.runtime;

import dev.lockstep.raft.message.CountCopies;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What clients and operators of this host ask of one replica. In the host's loop only. */
final class ReplicaRequests {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaRequests.class);

    private final Replica replica;
    private boolean watchingWait;

    ReplicaRequests(Replica replica) {
        this.replica = replica;
    }

    void propose(Proposal proposal) {
        replica.proposals.add(proposal);
        replica.endIfStopped();
        replica.turn.touch();
    }

    void read(PendingRead read, ReadLevel level) {
        if (replica.core.self().isWitness() && read.question == null) {
            read.routed(PendingCall.Route.CORE_END);
            Waiter<NodeId> known = new Waiter<>(replica.handle.callbacks().endLoop());
            CompletableFuture<NodeId> unusedEnd =
                    known.future()
                            .whenComplete(
                                    (leader, why) -> {
                                        if (why instanceof NotDone notDone) {
                                            read.fail(notDone);
                                        } else {
                                            read.complete(
                                                    replica.core.appliedIndex(), Payload.EMPTY);
                                        }
                                    });
            awaitLeader(known);
            return;
        }
        if (replica.core.self().isWitness()) {
            read.fail(
                    new NotDone(
                            NotDone.Reason.WITNESS,
                            replica.core.self()
                                    + " is a witness of group "
                                    + replica.group
                                    + ", which has no state; ask another host"));
            return;
        }
        // Even of a replica that has stopped, as long as its state is some state of the group.
        if (level instanceof ReadLevel.Local && !replica.core.isDistrusted()) {
            replica.reads.running(read);
            replica.applier.query(read);
        } else {
            replica.reads.add(read, level);
            if (read.question == null) {
                warnIfStillWaiting();
            }
            replica.endIfStopped();
        }
        replica.turn.touch(); // so that its deadline is watched
    }

    void awaitLeader(Waiter<NodeId> who) {
        ReplicaId leader = replica.effects.leader();
        if (leader == null) {
            replica.administration.awaitLeader(who);
            warnIfStillWaiting();
        } else {
            who.succeed(leader.node());
        }
        replica.endIfStopped();
    }

    /** Logs the cause for calls that have no deadline, and so no exception to carry it. */
    private void warnIfStillWaiting() {
        if (!watchingWait && replica.effects.leader() == null) {
            watchingWait = true;
            // The timer must not keep a closed replica and its state machine reachable.
            GroupHandle group = replica.handle;
            replica.host.after(
                    replica.options.proposalTimeout().toNanos(),
                    () ->
                            group.life()
                                    .ask(false, open -> open.requests.warnOfWait(), closed -> {}));
        }
    }

    private void warnOfWait() {
        watchingWait = false;
        String cause = replica.view.noLeaderCause();
        if (cause != null) {
            replica.log().warn(LOG, "{} is waiting for a leader: {}", replica.group, cause);
        }
    }

    void awaitVoter(NodeId node, Waiter<Configuration> who) {
        replica.administration.awaitVoter(node, who);
        replica.endIfStopped();
    }

    /** To whom leadership could go for the sake of balance. */
    List<NodeId> substitutes() {
        return replica.core.substitutes();
    }

    void transfer(@Nullable NodeId target, long untilNanos, Waiter<NodeId> who) {
        if (replica.core.fault() == null) {
            replica.administration.transfer(target, untilNanos, who);
        } else {
            who.fail(Replica.halted(replica.core.fault())); // surely not done
        }
    }

    void change(MembershipChange change, long untilNanos, Waiter<Configuration> who) {
        replica.administration.change(
                replica.handle.drawId(), change, untilNanos, who, replica.core.fault());
    }

    /** How many members beside the leader durably hold the log up to there, as the leader knows. */
    void copies(long index, long untilNanos, Waiter<Integer> who) {
        if (replica.leads()) {
            who.succeed(replica.copies(index));
            return;
        }
        long id = replica.handle.drawId();
        ReplicaId leader = replica.effects.leader();
        if (leader == null || !replica.messages.send(leader, new CountCopies(id, index))) {
            who.fail(
                    NoLeaderCause.explain(
                            Copies.unanswered(),
                            NoLeaderCause.of(replica.core, replica.view, replica.host.replicas())));
            return;
        }
        replica.turn.touch(); // so that the network is flushed
        replica.copies.add(id, who);
        long givenUpNanos =
                replica.host.clock().nanoTime() + replica.options.electionTimeout().toNanos();
        EventLoop.Cancellation unused =
                replica.host.at(
                        Math.min(givenUpNanos, untilNanos), () -> replica.copies.expire(id));
    }

    /** A snapshot of all that is applied here by now, though the core may not have heard of it. */
    void snapshot(Waiter<Long> who) {
        replica.snapshots.want(
                Math.max(replica.applying.handedIndex(), replica.core.appliedIndex()), who);
        replica.endIfStopped();
    }
}
