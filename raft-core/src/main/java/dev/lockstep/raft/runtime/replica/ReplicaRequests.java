package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Lease;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.ProposalGate;
import dev.lockstep.raft.runtime.apply.ProposalMemory;
import dev.lockstep.raft.runtime.apply.ProposalValidator;
import dev.lockstep.raft.runtime.loop.MessageSender;
import dev.lockstep.raft.runtime.monitor.NoLeaderCause;
import dev.lockstep.raft.runtime.request.AppendedProposals;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.Forwarder;
import dev.lockstep.raft.runtime.request.LeaseCheck;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.Proposal;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.request.Proposals;
import dev.lockstep.raft.runtime.request.Reads;
import dev.lockstep.raft.runtime.request.RefusalCauses;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import dev.lockstep.raft.runtime.request.ReplyFields;
import dev.lockstep.raft.runtime.request.ReplyGrace;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Holds one replica's pending proposals and reads, including those that peers forward, and offers
 * and expires them in each drain. A replica without proposals or reads skips their components,
 * which would be cache misses. Confined to the core loop.
 */
final class ReplicaRequests {

    /** The most read index requests that stay outstanding for one read. */
    private static final int MAX_REQUESTS_PER_READ = 8;

    private final CoreDriver driver;
    private final RaftCore core;
    private final AnnouncedRole announced;
    private final GroupContext context;
    private final AdmissionControl admission;
    private final ProposalValidator validator;
    private final ReplicaAdmin admin;
    private final Applier applier;
    private final Proposals proposals;
    private final AppendedProposals appended;
    private final RefusalCauses refusals;
    private final Forwarder forwarder;
    private final ProposalGate gate;
    private final ReplySender replies;

    /** Null until the first read. */
    private @Nullable Reads reads;

    /** The earliest time at which waiting requests are offered again. */
    private long retryNanos;

    /** Null until a reply to a forwarded proposal is overdue. */
    private @Nullable ReplyGrace replyGrace;

    // False only if there is certainly nothing to offer, expire or account for.
    private boolean hasProposals;
    private boolean hasReads;

    /** Whether the admission's last update saw pending bytes, so that it must also see them end. */
    private boolean hadBacklog;

    private boolean servesForwarders;

    /** Null until a call has waited for a leader. */
    private @Nullable LeaderWaitWarning waitWarning;

    ReplicaRequests(
            CoreDriver driver,
            GroupContext context,
            AdmissionControl admission,
            ProposalValidator validator,
            ReplicaAdmin admin,
            Applier applier,
            Proposals proposals,
            AppendedProposals appended,
            ProposalMemory memory,
            MessageSender network,
            ReplySender replies) {
        this.driver = driver;
        this.core = driver.core();
        this.announced = driver.announced();
        this.context = context;
        this.admission = admission;
        this.validator = validator;
        this.admin = admin;
        this.applier = applier;
        this.proposals = proposals;
        this.appended = appended;
        this.refusals = new RefusalCauses(admission::retryHint);
        this.forwarder = new Forwarder(proposals, refusals, network);
        this.gate =
                new ProposalGate(
                        core,
                        validator,
                        memory,
                        driver.options(),
                        context.applyQueue().load(),
                        proposals,
                        appended,
                        forwarder,
                        refusals,
                        admission::queueFull);
        this.replies = replies;
    }

    // ---- requests of this host ----

    /** Queues a proposal for this turn's batch. */
    void propose(Proposal proposal) {
        hasProposals = true;
        proposals.add(proposal);
    }

    /** Proposes an entry that no client waits for, regardless of the limits on admission. */
    void proposeAsLeader(EntryKind kind, Payload payload) {
        if (!driver.isClosed()) {
            Completion unobserved = new ProposalCall<>(context, (index, result) -> result, null);
            Proposal proposal =
                    new Proposal(
                            context.nextId(), kind, payload, unobserved, context.deadlineNanos());
            admission.accept(proposal.weightBytes());
            propose(proposal);
        }
    }

    /** Proposes a command that passes the queues. Returns its refusal, or null if it is valid. */
    @Nullable NotDone proposeScheduled(Payload command, Completion completion) {
        NotDone refusal = context.counted(validator.refusal(command, context.options()));
        if (refusal == null) {
            Proposal proposal =
                    new Proposal(
                            context.nextId(),
                            command.compact(),
                            completion,
                            context.deadlineNanos());
            admission.accept(proposal.weightBytes());
            propose(proposal.relayed(ForwardProposal.URGENT_STREAM, 0, 0));
        }
        return refusal;
    }

    void read(PendingRead<?> read, ReadLevel level) {
        if (core.self().isWitness() && read.query() == null) {
            read.routed(PendingCall.Route.CORE_COMPLETION);
            Waiter<NodeId> known = new Waiter<>(context.callbacks().completionLoop());
            CompletableFuture<NodeId> unusedEnd =
                    known.future()
                            .whenComplete(
                                    (leader, why) -> {
                                        if (why instanceof NotDone notDone) {
                                            read.fail(notDone);
                                        } else {
                                            read.complete(core.appliedIndex(), Payload.EMPTY);
                                        }
                                    });
            awaitLeader(known);
            return;
        }
        if (core.self().isWitness()) {
            read.fail(
                    new NotDone(
                            NotDone.Reason.WITNESS,
                            core.self()
                                    + " is a witness of group "
                                    + context.group()
                                    + " and has no state; read from another host"));
            return;
        }
        hasReads = true;
        // A halted replica still serves local reads, unless its state may have diverged.
        if (level instanceof ReadLevel.Local && !core.isDistrusted()) {
            reads().running(read);
            applier.query(List.of(read));
        } else {
            reads().add(read, level);
            if (read.query() == null) {
                warnIfStillWaiting();
            }
        }
        context.turn().schedule(); // so that its deadline is scheduled
    }

    void awaitLeader(Waiter<NodeId> waiter) {
        ReplicaId leader = announced.leader();
        if (leader == null) {
            admin.awaitLeader(waiter);
            warnIfStillWaiting();
        } else {
            waiter.succeed(leader.node());
        }
        context.turn().schedule(); // fails the waiter if the replica has halted
    }

    private void warnIfStillWaiting() {
        if (announced.leader() == null) {
            waitWarning = waitWarning == null ? new LeaderWaitWarning(context) : waitWarning;
            waitWarning.start(driver.options().proposalTimeout());
        }
    }

    private Reads reads() {
        if (reads == null) {
            reads = new Reads(context.nextId());
        }
        return reads;
    }

    // ---- messages from peers ----

    /** Appends, holds or refuses a forwarded proposal. */
    void onForward(ReplicaId from, ForwardProposal forward) {
        hasProposals = true;
        servesForwarders = true;
        if (forward.isUrgent()) {
            replies.markUrgent(from, forward.id());
        }
        ReplyCompletion reply = replies.to(from, forward.id());
        if (context.isClosing() || core.fault() != null) {
            reply.notLeader(); // retry at the next leader
        } else if (!forward.isUrgent() && admission.isCacheOverfull()) {
            reply.notDone(refusals.overloaded());
        } else {
            gate.receive(from, forward, reply, driver.nowNanos());
        }
    }

    /** Returns whether the reply is for the latest attempt of a forwarded proposal. */
    boolean awaits(ProposalReply reply) {
        return forwarder.awaitsReply(reply.id());
    }

    void onReply(ReplicaId from, ProposalReply reply) {
        hasProposals = true;
        long now = driver.nowNanos();
        if (reply.outcome() == ProposalReply.Outcome.OVERLOADED) {
            admission.refusedByLeader(ReplyFields.retryHint(reply), now);
        }
        if (forwarder.replied(from, reply, now)) {
            retryLater(); // or the proposal would bounce until a new leader is known
        }
    }

    // ---- effects of the core ----

    void readReady(Effect.ReadReady effect) {
        Lease lease = effect.lease();
        LeaseCheck check =
                lease == null
                        ? null
                        : new LeaseCheck(lease, context.clock(), this::retryWithQuorum);
        reads().ready(effect.id(), effect.index(), check);
    }

    private void retryWithQuorum(PendingRead<?> read) {
        context.turn().post(() -> read(read, ReadLevel.LINEARIZABLE));
    }

    void readRefused(Effect.ReadRefused effect) {
        retryLater();
        reads().refused(effect.id());
    }

    private void retryLater() {
        retryNanos =
                context.clock().nanoTime() + driver.options().heartbeatInterval().toNanos() / 2;
    }

    void leadershipLost() {
        appended.leadershipLost(core.commitIndex());
    }

    void leaderChanged(@Nullable ReplicaId leader, long term) {
        forwarder.leaderChanged(leader, term, context.clock().nanoTime());
        forwarder.awaitFormerLeader(
                leader,
                term,
                node -> admin.connections().getOrDefault(node, false),
                context.clock().nanoTime());
        if (reads != null) {
            reads.retry(Long.MAX_VALUE); // the former leader may never respond
        }
        retryNanos = context.clock().nanoTime(); // offer waiting requests at once
    }

    // ---- the phases of a drain, in order ----

    /** Hands the results that the leader has returned in this turn to the completion loop. */
    void deliverResults() {
        proposals.deliverResults();
    }

    /** Fails or retries the requests whose deadlines have passed. */
    void expire(long now) {
        hasProposals |= core.role() == Role.LEADER; // the gate follows every commit
        if (hasProposals) {
            gate.update(now);
            expireProposals(now);
        }
        if (hasReads && reads().deadlineNanos() <= now) {
            String cause = context.view().noLeaderCause();
            reads().expire(now, (read, why) -> read.fail(NoLeaderCause.explain(why, cause)));
        }
        if (hasReads && announced.leader() == null) {
            reads().dropAbandoned(now, electionTimeoutNanos() / 2);
        }
    }

    private void expireProposals(long now) {
        long dueNanos = forwarder.replyDeadlineNanos();
        if (dueNanos <= now) {
            if (replyGrace == null) {
                replyGrace = new ReplyGrace(electionTimeoutNanos());
            }
            replyGrace.update(core.leader(), driver.slowLinks(now), dueNanos, now);
            if (replyDeadlineNanos() <= now) {
                forwarder.expireReplies(now);
            }
        }
        if (proposals.deadlineNanos() <= now) {
            proposals.expire(now, context.view().noLeaderCause());
        }
    }

    private long replyDeadlineNanos() {
        long dueNanos = forwarder.replyDeadlineNanos();
        return replyGrace == null ? dueNanos : replyGrace.extend(core.leader(), dueNanos);
    }

    /** Passes on the waiting requests, if a leader is known and no backoff delays them. */
    void offer(long now) {
        if (announced.leader() != null && now >= retryNanos) {
            offerProposals(now);
            offerReads(now);
        }
    }

    private void offerProposals(long now) {
        if (!hasProposals) {
            return;
        }
        proposals.resume(now);
        if (gate.hasProposals()) {
            driver.startProposing();
            // After a change of leader, the earlier attempts must be settled first.
            if (announced.matches(core) && !gate.offer(now)) {
                retryLater();
            }
        }
    }

    /** Records that an offer has thrown. The proposal that it had reached may be in the log. */
    void offerFailed() {
        proposals.exposeFirst();
    }

    private void offerReads(long now) {
        if (!hasReads) {
            return;
        }
        Reads reads = reads();
        if (!announced.leads()) {
            long timeout = electionTimeoutNanos() / 2;
            reads.retry(now - timeout);
            reads.forget(now - MAX_REQUESTS_PER_READ * timeout);
        }
        if (reads.hasFresh()) {
            reads.requestIndex(now, driver::step);
        }
    }

    /** Queues the reads whose index has been submitted to the state machine. */
    void runReads(long submittedIndex) {
        if (hasReads) {
            reads().run(submittedIndex, applier::query);
        }
    }

    /** Returns the index of the newest uncommitted proposal in this leader's log, or 0. */
    long lastAppendedIndex() {
        return hasProposals ? appended.lastIndex() : 0;
    }

    int unfinishedProposals() {
        return hasProposals ? proposals.unfinished() : 0;
    }

    /** Updates admission and the gate after a drain, and returns when requests need the next. */
    long updateBackpressure(long now) {
        if (hasProposals || hasReads || hadBacklog) {
            hadBacklog = admission.viewUpdated(proposals.refusedBytes(), now);
        }
        long deadline = Long.MAX_VALUE;
        if (hasProposals) {
            gate.updateWindowAndHolding(now);
            deadline = proposalDeadlineNanos(now);
            if (!announced.leads()
                    && deadline == Long.MAX_VALUE
                    && !gate.isHolding()
                    && proposals.unfinished() == 0
                    && !hadBacklog) {
                gate.update(now); // leadership may have ended during this drain
                hasProposals = false;
            }
        }
        hasReads = hasReads && !reads().isEmpty();
        return hasReads ? Math.min(deadline, readDeadlineNanos(now)) : deadline;
    }

    private long proposalDeadlineNanos(long now) {
        long deadline =
                Math.min(proposals.deadlineNanos(), Math.max(replyDeadlineNanos(), now + 1));
        if (gate.isHolding()) {
            deadline = Math.min(deadline, Math.max(gate.deadlineNanos(), now + 1));
        } else if (proposals.isWaiting() && !gate.awaitsResults()) {
            deadline =
                    Math.min(deadline, offerNanos(Math.max(forwarder.holdUntilNanos(), now + 1)));
        }
        if (proposals.hasUrgent()) {
            deadline = Math.min(deadline, offerNanos(now + 1));
        }
        return Math.min(deadline, offerNanos(proposals.resumeNanos()));
    }

    private long readDeadlineNanos(long now) {
        Reads reads = reads();
        long deadline = reads.deadlineNanos();
        if (reads.awaitsIndex()) {
            deadline = Math.min(deadline, now + electionTimeoutNanos() / 2);
        }
        return reads.hasFresh() ? Math.min(deadline, offerNanos(now + 1)) : deadline;
    }

    /** Returns the first time from the given one at which {@link #offer} acts. */
    private long offerNanos(long earliestNanos) {
        return announced.leader() == null ? Long.MAX_VALUE : Math.max(earliestNanos, retryNanos);
    }

    private long electionTimeoutNanos() {
        return driver.options().electionTimeout().toNanos();
    }

    // ---- status and shutdown ----

    /** Returns whether another replica has forwarded a proposal to this one. */
    boolean servesForwarders() {
        return servesForwarders;
    }

    boolean hasProposalsInFlight() {
        return proposals.hasInFlight();
    }

    /** Returns whether a held or appended proposal, or a reply to a connected peer, is pending. */
    boolean hasPendingResults() {
        return gate.isHolding() || replies.hasPending() || appended.hasPending();
    }

    void changeOptions(RaftOptions next) {
        gate.changeOptions(next);
    }

    /** Fails all reads, including those on the apply queue. */
    void failReads(NotDone why) {
        reads().failAll(read -> read.fail(why));
    }

    /** Fails all proposals, and the reads that are not on the apply queue. */
    void failWaiting(NotDone why) {
        gate.returnForwards();
        appended.leadershipLost(-1);
        proposals.failAll(why);
        reads().failWaiting(read -> read.fail(why));
    }

    void close() {
        replies.close();
    }
}
