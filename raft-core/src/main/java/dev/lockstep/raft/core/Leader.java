package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.Lease;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.message.StateReport;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogRoom;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.StateHash;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Orders and replicates the entries of its term, commits those that a quorum has persisted, and confirms its leadership for reads.
 */
final class Leader extends Behaviour {
    private final Followers followers;
    private final LogTime time;
    private final Reconfiguration reconfiguration;
    private final ReadQueue reads = new ReadQueue();
    private final LeaseKeeper leases;
    private final Handover handover;
    private final StateComparison comparison;
    private final Witnesses witnesses;
    private final Replicator replicator;
    private final Slumber slumber;
    private final long term;
    private long uncommittedBytes;
    private long nextHeartbeatNanos;
    private @Nullable Transfer transfer;

    Leader(RaftCore core) {
        super(core);
        term = core.term();
        followers = new Followers(core, reads);
        time = new LogTime(core.log.newestTimestampMillis(), core.now());
        reconfiguration = new Reconfiguration(core, this, followers);
        leases = new LeaseKeeper(core, followers, reads);
        handover = new Handover(core, followers);
        comparison = new StateComparison(core);
        witnesses = new Witnesses(core, followers);
        replicator = new Replicator(core, followers, witnesses);
        slumber = new Slumber(core, this, followers);
    }

    @Override
    Role role() {
        return Role.LEADER;
    }

    Followers followers() {
        return followers;
    }

    Witnesses witnesses() {
        return witnesses;
    }

    // ---- leadership ----

    @Override
    void onEnter() {
        // Entries of earlier terms commit only with an entry of this term (§3.6.2), and reads must
        // wait for that commit (§6.4).
        append(EntryKind.NO_OP, Payload.EMPTY);
        nextHeartbeatNanos = core.now() + core.options.heartbeatInterval().toNanos();
    }

    @Override
    void onLeave() {
        for (Ticket read : reads.abandon()) {
            super.onRead(read, false);
        }
        if (transfer != null && core.term() == term) {
            transfer.abort(core); // a later term would suggest that the target took over
        }
        for (Event event : slumber.takePostponed(true)) {
            if (event instanceof Event.Transfer asked) {
                super.onTransfer(asked.id(), asked.target());
            } else if (event instanceof Event.ChangeMembership asked) {
                super.onChangeMembership(asked.id(), asked.change());
            }
        }
    }

    @Override
    long deadlineNanos() {
        return slumber.isAsleep() ? RaftCore.NO_DEADLINE : nextHeartbeatNanos;
    }

    @Override
    void onBeat() {
        nextHeartbeatNanos = core.now();
    }

    @Override
    boolean isAsleep() {
        return slumber.isAsleep();
    }

    @Override
    boolean sleepsWithout(NodeId host) {
        return slumber.isAsleep() && slumber.leavesOut(host);
    }

    @Override
    long heldByAll(long index) {
        long held = index;
        long since = core.now() - core.options.electionTimeout().toNanos();
        for (Progress follower : followers) {
            if (follower.heardNanos() >= since) { // a dead host must not pin entries in memory
                held = Math.min(held, follower.match());
            }
        }
        return held;
    }

    @Override
    boolean reachesQuorum(Predicate<NodeId> hosts) {
        return followers.reached(1, follower -> hosts.test(follower.replica.node()) ? 1 : 0) > 0;
    }

    @Override
    void onUse(@Nullable ReplicaId by, boolean byClient) {
        if (slumber.used(byClient)) {
            nextHeartbeatNanos = core.now();
        }
    }

    /**
     * Returns whether no transfer, read or membership change is pending.
     */
    boolean isIdle() {
        return transfer == null && reads.isEmpty() && reconfiguration.isIdle();
    }

    @Override
    void onDeadline() {
        nextHeartbeatNanos = core.now() + core.options.heartbeatInterval().toNanos();
        if (followers.silenceNanos() >= core.options.electionTimeout().toNanos()) {
            onResign(); // another leader may already exist (§6.2)
            return;
        }
        if (transfer != null && transfer.isOver(core)) {
            transfer.abort(core);
            transfer = null;
        }
        long patience = core.options.electionTimeout().toNanos() / 2;
        for (Progress follower : followers) {
            if (follower.isStuck(core.now(), patience)) {
                follower.probeAgain();
            } else if (core.isReachable(follower.replica.node())) {
                follower.tryAgain();
            }
        }
        if (transfer == null) {
            Progress successor = handover.successor();
            if (successor != null) {
                onTransfer(Handover.UNASKED, successor.replica.node());
            }
        }
        // No probe during a quiescence request: the heartbeats would wake followers that agreed.
        if (core.health.diskIsUnknown() && !core.disk.isFull() && !slumber.isAsking()) {
            core.outbox.probeDisk();
        } else if (slumber.takesTheirPlace()) {
            return;
        }
        leases.onHeartbeat();
        sendHeartbeats();
        followers.sayFarewell();
        reconfiguration.onHeartbeat();
    }

    private void sendHeartbeats() {
        leases.sent();
        boolean cutOff = followers.silenceNanos() >= core.options.electionTimeout().toNanos() / 2;
        for (Progress follower : followers) {
            if (follower.isReplaced()) {
                continue;
            }
            // Capped, because the follower's log may differ after its match index.
            long commit = Math.min(core.commits.committed(), follower.match());
            core.outbox.send(
                    follower.replica, new Heartbeat(core.term(), commit, reads.round(), cutOff));
        }
    }

    @Override
    void onStoodStill() {
        followers.excuseSilence();
    }

    /**
     * Steps down and notifies the followers, which would otherwise keep refusing votes.
     */
    @Override
    void onResign() {
        core.outbox.resign(followers);
        core.becomeFollower(core.term());
    }

    /**
     * A leader with a corrupt log steps down: it cannot replicate entries that it cannot read.
     */
    @Override
    void onDamaged() {
        onResign();
    }

    @Override
    void onTooOld(ReplicaId from) {
        Progress follower = followers.of(from);
        if (follower != null) {
            core.snapshots.offer(follower, followers);
        }
    }

    @Override
    void onTransfer(long id, @Nullable NodeId target) {
        if (slumber.postpones(new Event.Transfer(id, target))) {
            return;
        }
        if (transfer != null) {
            core.outbox.add(new Effect.TransferAborted(id, "another transfer is under way"));
        } else {
            transfer = Transfer.begin(core, this, id, target);
        }
    }

    @Override
    void onChangeMembership(long id, MembershipChange change) {
        if (!slumber.postpones(new Event.ChangeMembership(id, change))) {
            reconfiguration.change(id, change);
        }
    }

    /**
     * Runs the requests that waited for the followers to respond after quiescence.
     */
    private void takeUpPostponed() {
        for (Event event : slumber.takePostponed(false)) {
            if (event instanceof Event.Transfer asked) {
                onTransfer(asked.id(), asked.target());
            } else if (event instanceof Event.ChangeMembership asked) {
                onChangeMembership(asked.id(), asked.change());
            }
        }
    }

    long uncommittedBytes() {
        return uncommittedBytes;
    }

    boolean isTransferring() {
        return transfer != null;
    }

    /**
     * Returns whether leadership is about to move, so that no new work may start.
     */
    boolean isHandingOver() {
        return transfer != null || reconfiguration.isRetiring();
    }

    /**
     * Returns the nodes that could lead instead; empty during a transfer or membership change.
     */
    List<NodeId> substitutes() {
        return isHandingOver() || !reconfiguration.isIdle() ? List.of() : handover.substitutes();
    }

    // ---- proposals ----

    @Override
    void onPropose(Ticket ticket, EntryKind kind, Payload payload) {
        if (isHandingOver()) {
            // The proposal is retried at the successor, or here if the transfer fails.
            super.onPropose(ticket, kind, payload);
            return;
        }
        if (core.disk.isFull()) {
            core.outbox.add(new Effect.Refused(ticket, Effect.Refused.Reason.DISK_FULL));
            return;
        }
        if (isOverloadedBy((long) Entry.OVERHEAD_BYTES + payload.size())) {
            core.outbox.add(new Effect.Refused(ticket, Effect.Refused.Reason.OVERLOADED));
            return;
        }
        core.outbox.add(new Effect.Admitted(ticket, append(kind, payload).position()));
    }

    private boolean isOverloadedBy(long weight) {
        long unapplied = core.commits.unappliedBytes();
        return core.disk.room() == LogRoom.AT_BOUND
                || uncommittedBytes > 0
                        && uncommittedBytes + weight > core.options.maxUncommittedBytes()
                || unapplied > 0 && unapplied + weight > core.options.maxUnappliedBytes();
    }

    Entry append(EntryKind kind, Payload payload) {
        long timestamp = time.next(core.log.newestTimestampMillis(), core.wallMillis(), core.now());
        Entry entry = new Entry(core.term(), core.log.lastIndex() + 1, kind, timestamp, payload);
        core.log.append(entry);
        uncommittedBytes += entry.weightBytes();
        int every = core.options.compareStateEvery();
        if (every > 0 && entry.index() % every == 0 && kind != EntryKind.COMPARE_STATE) {
            append(EntryKind.COMPARE_STATE, Payload.EMPTY); // at the same indexes in every term
        }
        return entry;
    }

    long timestampMillis(long wallMillis, long nowNanos) {
        return time.peek(core.log.newestTimestampMillis(), wallMillis, nowNanos);
    }

    @Override
    void onStateHash(StateHash hash) {
        comparison.report(core.self, hash);
    }

    // ---- replication ----

    @Override
    void onMessage(ReplicaId from, Message message) {
        if (message instanceof ForwardProposal forward) {
            onPropose(new Ticket(from, forward.id()), forward.kind(), forward.payload());
        } else if (message instanceof StateReport report) {
            comparison.report(from, report.hash());
        } else if (message instanceof RequestReadIndex request) {
            onRead(new Ticket(from, request.id()), request.byLease());
        } else if (message instanceof AppendEntries
                || message instanceof Heartbeat
                || message instanceof RequestSleep
                || message instanceof InstallSnapshot
                || message instanceof InstallPosition) {
            core.halt(
                    new Fault(
                            Fault.Code.BUG,
                            from + " and " + core.self + " both lead in term " + core.term() + ". A voter has voted twice, so committed entries may be " + "lost. This replica has stopped; compare the members' " + "logs and files before continuing."));
        } else {
            // Responses from untracked replicas, including earlier incarnations, are ignored.
            Progress follower = followers.of(from);
            if (follower != null) {
                onAnswer(follower, message);
            }
        }
    }

    private void onAnswer(Progress follower, Message message) {
        follower.heard(core.now());
        if (message instanceof AppendAccepted accepted) {
            follower.health(accepted.stalledMillis());
            if (accepted.match() <= core.log.lastIndex()) {
                follower.accepted(accepted.match(), core.now());
                advanceCommit();
            }
        } else if (message instanceof AppendRejected rejected) {
            follower.rejected(rejected.previous(), core.log.agreement(rejected.hint()));
        } else if (message instanceof HeartbeatReply reply) {
            follower.confirmed(Math.min(reply.round(), reads.round()));
            followers.answered(follower, reply.round());
            leases.promised(follower, reply);
            follower.health(reply.stalledMillis());
            follower.priority(reply.priority());
            answerReads();
        } else if (message instanceof SleepReply reply) {
            slumber.onReply(follower, reply);
        }
    }

    /**
     * A quiescent leader is not notified of every disconnection, but always of one that costs its quorum.
     */
    @Override
    void onDisconnected(NodeId peer) {
        if (slumber.isAsleep() && !reachesQuorum(core::isReachable)) {
            onUse(null, false);
        }
        if (transfer != null && !transfer.canSucceed(core)) {
            transfer.abort(core);
            transfer = null;
        }
    }

    @Override
    void onUnsent(ReplicaId to, AppendEntries append) {
        Progress follower = followers.of(to);
        if (follower != null && append.term() == term) {
            follower.unsent(append.previous().index() + 1);
        }
    }

    @Override
    void onConnected(NodeId peer) {
        if (slumber.leavesOut(peer)) {
            onUse(null, false);
        }
        for (Progress follower : followers) {
            if (follower.replica.node().equals(peer)) {
                follower.connected();
            }
        }
    }

    @Override
    void onDurable() {
        advanceCommit();
    }

    /**
     * True if a commit waits only for the local disk, or if witnesses are needed: they are sent only what is durable here.
     */
    @Override
    boolean awaitsDisk() {
        return core.disk.durableIndex() < core.log.lastIndex()
                && (witnesses.areNeeded()
                        || followers.reached(core.log.lastIndex(), Progress::match)
                                > core.commits.committed());
    }

    @Override
    void onLoaded(long from, List<Entry> entries) {
        replicator.loaded(from, entries);
    }

    @Override
    void beforeDrain() {
        takeUpPostponed();
        if (reconfiguration.advance()) {
            return;
        }
        if (reads.hasFresh() && hasCommittedInItsTerm()) {
            reads.seal(core.commits.committed());
            sendHeartbeats();
        }
        answerReads(); // a new membership may need fewer responses
        witnesses.look();
        for (Progress follower : followers) {
            replicator.replicateTo(follower);
        }
        if (transfer != null) {
            transfer.advance(core, this);
        }
    }

    // ---- commit ----

    /**
     * Commits the highest entry of this term that a quorum has persisted (§3.6.2). The leader's disk counts like any other.
     */
    private void advanceCommit() {
        long held = followers.reached(core.disk.durableIndex(), Progress::match);
        long committed = core.commits.committed();
        if (held > committed && core.log.termAt(held) == core.term()) {
            core.commits.commitTo(held);
            for (long index = committed + 1; index <= held; index++) {
                if (core.log.termAt(index) == core.term()) {
                    uncommittedBytes -= core.log.cached(index).weightBytes();
                }
            }
        }
    }

    // ---- reads ----

    @Override
    void onRead(Ticket ticket, boolean byLease) {
        Lease lease = byLease ? leases.lease() : null;
        if (lease != null && hasCommittedInItsTerm()) {
            answer(ticket, core.commits.committed(), lease);
        } else if (reads.isFull()) {
            super.onRead(ticket, byLease);
        } else {
            reads.add(ticket);
        }
    }

    /**
     * The only sender of {@link TimeoutNow}. That campaign overrides lease promises, so the lease is revoked first.
     */
    void askToCampaign(ReplicaId replica) {
        leases.revoke();
        core.outbox.send(replica, new TimeoutNow(core.term()));
    }

    private void answerReads() {
        if (reads.isWaiting()) {
            long round = followers.reached(Long.MAX_VALUE, Progress::confirmedRound);
            reads.confirmed(round, this::answer);
        }
    }

    private void answer(ReadQueue.Sealed sealed) {
        for (Ticket read : sealed.reads()) {
            answer(read, sealed.index(), null);
        }
    }

    private void answer(Ticket read, long index, @Nullable Lease lease) {
        if (read.origin() == null) {
            core.outbox.add(new Effect.ReadReady(read.id(), index, lease));
        } else {
            core.outbox.send(
                    read.origin(), new ReadIndexReply(core.term(), read.id(), true, index));
        }
    }

    boolean hasCommittedInItsTerm() {
        return core.log.termAt(core.commits.committed()) == core.term();
    }
}
