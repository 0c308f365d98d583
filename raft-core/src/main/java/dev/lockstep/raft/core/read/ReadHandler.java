package dev.lockstep.raft.core.read;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Lease;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.message.ReadIndexReply;
import org.jspecify.annotations.Nullable;

/** Serves linearizable reads on the leader, by ReadIndex (§6.4) or under its lease (§6.4.1). */
public final class ReadHandler {
    private final TermState terms;
    private final Outbox outbox;
    private final CommitQueue commits;
    private final ProgressTracker followers;
    private final ReadQueue reads;
    private final LeaderLease leases;

    public ReadHandler(
            TermState terms,
            Outbox outbox,
            CommitQueue commits,
            ProgressTracker followers,
            ReadQueue reads,
            LeaderLease leases) {
        this.terms = terms;
        this.outbox = outbox;
        this.commits = commits;
        this.followers = followers;
        this.reads = reads;
        this.leases = leases;
    }

    /** Refuses a local or forwarded read, in any role. */
    public static void refuse(Outbox outbox, long term, Ticket ticket) {
        if (ticket.origin() == null) {
            outbox.add(new Effect.ReadRefused(ticket.id()));
        } else {
            outbox.send(ticket.origin(), new ReadIndexReply(term, ticket.id(), false, 0));
        }
    }

    /** Confirms a read under the lease, or queues it for the next round. */
    public void onRead(Ticket ticket, boolean byLease) {
        Lease lease = byLease ? leases.lease() : null;
        if (lease != null && commits.hasCommittedIn(terms.current())) {
            respond(ticket, commits.committed(), lease);
        } else if (reads.isFull()) {
            refuse(outbox, terms.current(), ticket);
        } else {
            reads.add(ticket);
        }
    }

    /** Starts a round for the new reads, and returns whether heartbeats must be sent for it. */
    public boolean startRound() {
        if (reads.hasFresh() && commits.hasCommittedIn(terms.current())) {
            reads.seal(commits.committed());
            return true;
        }
        return false;
    }

    /** Responds to the reads whose round a quorum has confirmed. */
    public void completeReads() {
        if (reads.isWaiting()) {
            long round = followers.reached(Long.MAX_VALUE, Progress::confirmedRound);
            reads.confirmed(round, this::respond);
        }
    }

    private void respond(ReadQueue.Sealed sealed) {
        for (Ticket read : sealed.reads()) {
            respond(read, sealed.index(), null);
        }
    }

    private void respond(Ticket read, long index, @Nullable Lease lease) {
        assert commits.hasCommittedIn(terms.current())
                : "a read is confirmed before a commit in term " + terms.current();
        assert index <= commits.committed()
                : "read index " + index + " exceeds commit index " + commits.committed();
        if (read.origin() == null) {
            outbox.add(new Effect.ReadReady(read.id(), index, lease));
        } else {
            outbox.send(read.origin(), new ReadIndexReply(terms.current(), read.id(), true, index));
        }
    }
}
