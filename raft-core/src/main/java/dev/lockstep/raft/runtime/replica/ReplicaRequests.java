package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.message.CountCopies;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.admin.CopyCountRequests;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.NoLeaderCause;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Handles the requests of local clients and operators for one replica. Confined to the core loop.
 */
final class ReplicaRequests {
    private static final Logger LOG = Loggers.of(ReplicaRequests.class);

    private final Replica replica;
    private boolean watchingWait;

    ReplicaRequests(Replica replica) {
        this.replica = replica;
    }

    void propose(Proposal proposal) {
        replica.proposals.add(proposal);
        replica.failIfHalted();
        replica.turn.schedule();
    }

    void read(PendingRead read, ReadLevel level) {
        if (replica.core.self().isWitness() && read.query == null) {
            read.routed(PendingCall.Route.CORE_COMPLETION);
            Waiter<NodeId> known = new Waiter<>(replica.handle.callbacks().completionLoop());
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
                                    + " and has no state; read from another host"));
            return;
        }
        // A halted replica still serves local reads, unless its state may have diverged.
        if (level instanceof ReadLevel.Local && !replica.core.isDistrusted()) {
            replica.reads.running(read);
            replica.applier.queries().query(read);
        } else {
            replica.reads.add(read, level);
            if (read.query == null) {
                warnIfStillWaiting();
            }
            replica.failIfHalted();
        }
        replica.turn.schedule(); // so that its deadline is scheduled
    }

    void awaitLeader(Waiter<NodeId> waiter) {
        ReplicaId leader = replica.effects.leader();
        if (leader == null) {
            replica.admin.awaitLeader(waiter);
            warnIfStillWaiting();
        } else {
            waiter.succeed(leader.node());
        }
        replica.failIfHalted();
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
                            group.lifecycle()
                                    .submit(
                                            false,
                                            open -> open.requests.warnOfWait(),
                                            closed -> {}));
        }
    }

    private void warnOfWait() {
        watchingWait = false;
        String cause = replica.view.noLeaderCause();
        if (cause != null) {
            replica.log().warn(LOG, "{} is waiting for a leader: {}", replica.group, cause);
        }
    }

    void awaitVoter(NodeId node, Waiter<Configuration> waiter) {
        replica.admin.awaitVoter(node, waiter);
        replica.failIfHalted();
    }

    /** Returns the possible targets for leader balancing. */
    List<NodeId> substitutes() {
        return replica.core.substitutes();
    }

    void transfer(@Nullable NodeId target, long untilNanos, Waiter<NodeId> waiter) {
        Fault fault = replica.effects.reportedFault();
        if (fault == null) {
            replica.admin.transfer(target, untilNanos, waiter);
        } else {
            waiter.fail(Replica.halted(fault));
        }
    }

    void change(MembershipChange change, long untilNanos, Waiter<Configuration> waiter) {
        replica.admin.change(
                replica.handle.nextId(),
                change,
                untilNanos,
                waiter,
                replica.effects.reportedFault());
    }

    /** Obtains the leader's count of the other members that have persisted the index. */
    void copies(long index, long untilNanos, Waiter<Integer> waiter) {
        if (replica.leads()) {
            waiter.succeed(replica.copies(index));
            return;
        }
        long id = replica.handle.nextId();
        ReplicaId leader = replica.effects.leader();
        if (leader == null || !replica.messages.send(leader, new CountCopies(id, index))) {
            waiter.fail(
                    NoLeaderCause.explain(
                            CopyCountRequests.unanswered(),
                            NoLeaderCause.of(
                                    replica.core,
                                    replica.view,
                                    replica.host.replicas().connections())));
            return;
        }
        replica.turn.schedule(); // so that the network is flushed
        replica.copies.add(id, waiter);
        long expiryNanos =
                replica.host.clock().nanoTime() + replica.options.electionTimeout().toNanos();
        EventLoop.Cancellation unused =
                replica.host.at(Math.min(expiryNanos, untilNanos), () -> replica.copies.expire(id));
    }

    /**
     * Requests a snapshot of everything applied so far, including batches not yet reported to the
     * core.
     */
    void snapshot(Waiter<Long> waiter) {
        replica.snapshots.request(
                Math.max(replica.applyTracker.submittedIndex(), replica.core.appliedIndex()),
                waiter);
        replica.failIfHalted();
    }
}
