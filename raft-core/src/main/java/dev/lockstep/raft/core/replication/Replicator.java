package dev.lockstep.raft.core.replication;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.snapshot.SnapshotCatalog;
import dev.lockstep.raft.core.snapshot.SnapshotRole;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.core.witness.WitnessReplication;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import java.util.List;

/**
 * Sends the leader's log to its followers (§3.5) from the cache or from disk, and offers a snapshot
 * if the next entry has been compacted or is the first.
 *
 * <p>While many groups of its loop write, a leader sends small appends at once only to a quorum. A
 * follower whose last acknowledgement came after the commit gets its entries in one append with the
 * next heartbeat. To Raft this is a delayed message. The deferred entries leave earlier in these
 * cases:
 *
 * <ul>
 *   <li>Another follower has taken twice its usual time to acknowledge, has disconnected or has a
 *       full window. Whichever follower acknowledges first gets the following entries at once. If a
 *       follower turns slow, the writes in flight thus take about three round trips instead of one.
 *   <li>A commit waits only for the leader's disk. That write takes a second round trip.
 *   <li>The follower forwards a write or a linearizable read, or a caller counts an entry's copies.
 *       Nothing is then deferred for that follower for 100 heartbeats.
 *   <li>The entries are 100 ms old or reach 4 KiB, or the log is about to be compacted.
 * </ul>
 *
 * <p>Nothing is deferred for a witness, during a read, transfer or membership change, while the
 * group runs on a witness, or once its state machine has published an event.
 *
 * <p>{@code TrailingFollowerTest} asserts the effect of deferring. With 128 groups and one write in
 * flight in each, it gains 10% of throughput, and saves 11% of the CPU per write. That is the
 * median of 12 rounds of the {@code groups} suite on two cores, with metrics and {@code
 * -XX:TieredStopAtLevel=1}. It gains nothing once a write takes over 100 ms, because an append then
 * carries one entry anyway.
 */
public final class Replicator {
    private final Environment env;
    private final TermState terms;
    private final Outbox outbox;
    private final LogView log;
    private final CommitQueue commits;
    private final SnapshotCatalog snapshots;
    private final SnapshotRole role;
    private final ProgressTracker followers;
    private final WitnessReplication witnesses;

    /** When the deferred entries leave at the latest; no deadline while there are none. */
    private long deferredUntilNanos = Environment.NO_DEADLINE;

    public Replicator(
            Environment env,
            TermState terms,
            Outbox outbox,
            LogView log,
            CommitQueue commits,
            SnapshotCatalog snapshots,
            SnapshotRole role,
            ProgressTracker followers,
            WitnessReplication witnesses) {
        this.env = env;
        this.terms = terms;
        this.outbox = outbox;
        this.log = log;
        this.commits = commits;
        this.snapshots = snapshots;
        this.role = role;
        this.followers = followers;
        this.witnesses = witnesses;
    }

    /** Sends each follower the entries that it lacks. */
    public void replicate() {
        List<Progress> all = followers.all();
        for (int i = 0; i < all.size(); i++) {
            replicateTo(all.get(i));
        }
        deferredUntilNanos = Environment.NO_DEADLINE;
    }

    /**
     * Like {@link #replicate}, but defers small appends to the followers that commits do not need.
     * A later drain sends those entries in one append, which saves both hosts a turn per entry.
     */
    public void replicateToQuorum() {
        List<Progress> all = followers.all();
        boolean anyDeferred = false;
        for (int i = 0; i < all.size(); i++) {
            Progress follower = all.get(i);
            if (isDeferrable(follower)) {
                follower.deferred(true);
                anyDeferred = true;
            } else {
                replicateTo(follower);
            }
        }
        if (!anyDeferred) {
            deferredUntilNanos = Environment.NO_DEADLINE;
            return;
        }
        deferredUntilNanos = Math.min(deferredUntilNanos, env.now() + Batching.MAX_DEFERRAL_NANOS);
        if (deferralDeadlineNanos() <= env.now() || !isSentToQuorum()) {
            replicate();
        }
    }

    /**
     * Sends an empty append to each follower whose subscribers would otherwise wait for the next
     * heartbeat. While entries are uncommitted, their commit or the next append makes it needless.
     */
    public void announceCommit() {
        long index = env.announcedIndex();
        long last = log.lastIndex();
        List<Progress> all = followers.all();
        for (int i = 0; index > 0 && commits.committed() == last && i < all.size(); i++) {
            Progress follower = all.get(i);
            if (follower.lacksOnlyCommitOf(index, last) && !follower.replica.isWitness()) {
                outbox.send(
                        follower.replica,
                        new AppendEntries(terms.current(), log.last(), List.of(), last));
                follower.sentCommit(last);
            }
        }
    }

    /**
     * Returns when the deferred entries must leave, or {@link Environment#NO_DEADLINE} if there are
     * none. That is early if another follower is late with its acknowledgement, so that a follower
     * that turns slow does not hold up commits.
     */
    public long deferralDeadlineNanos() {
        long deadline = deferredUntilNanos;
        if (deadline != Environment.NO_DEADLINE) {
            List<Progress> all = followers.all();
            for (int i = 0; i < all.size(); i++) {
                if (!all.get(i).isDeferred()) {
                    deadline = Math.min(deadline, all.get(i).overdueNanos());
                }
            }
        }
        return deadline;
    }

    /** Makes the next drain send the entries that are deferred now. */
    public void endDeferral() {
        if (deferredUntilNanos != Environment.NO_DEADLINE) {
            deferredUntilNanos = env.now();
        }
    }

    private boolean isSentToQuorum() {
        return followers.reached(log.lastIndex(), this::sentIndex) == log.lastIndex();
    }

    private boolean isDeferrable(Progress follower) {
        return follower.allowsDeferral()
                && !follower.replica.isWitness()
                && log.caches(follower.next())
                && log.bytesFrom(follower.next()) < Batching.MAX_DEFERRED_BYTES
                && follower.canSend(env.options());
    }

    /** Returns the last index that the follower can be expected to acknowledge. */
    private long sentIndex(Progress follower) {
        return followers.isDisconnected(follower) ? 0 : follower.next() - 1;
    }

    /** Sends the entries that the follower lacks, as far as its window allows. */
    private void replicateTo(Progress follower) {
        boolean wasDeferred = follower.isDeferred();
        follower.deferred(false);
        if (follower.next() <= log.base().index() || startsFromSnapshot(follower)) {
            role.offerSnapshot(follower.replica);
            return;
        }
        long end = witnesses.end(follower);
        while (follower.canSend(env.options())
                && (follower.isProbing() || follower.next() <= end)) {
            long from = follower.next();
            if (from > end) {
                sendEntries(follower, List.of());
            } else if (log.caches(from)) {
                if (!Batching.isEnough(log.bytesFrom(from), follower, env.options())) {
                    return;
                }
                sendEntries(follower, log.cached(from, end, env.options().maxAppendBytes()));
            } else {
                if (wasDeferred) {
                    follower.suspendDeferral(); // the cache does not keep entries for long enough
                }
                follower.loading(from);
                outbox.add(new Effect.Load(from, env.options().maxAppendBytes()));
            }
        }
    }

    /**
     * The snapshot may hold imported data that no entry has, so an empty replica must not replay
     * the log instead. One with a durable state machine asks for a snapshot by itself.
     */
    private boolean startsFromSnapshot(Progress follower) {
        return follower.next() == 1
                && !snapshots.isEmpty()
                && !follower.replica.isWitness()
                && env.durableState() == null;
    }

    private void sendEntries(Progress follower, List<Entry> ofLog) {
        List<Entry> entries = WitnessReplication.entriesFor(follower, ofLog);
        LogPosition previous = log.positionAt(follower.next() - 1);
        outbox.send(
                follower.replica,
                new AppendEntries(terms.current(), previous, entries, commits.committed()));
        follower.sent(entries, env.now());
        follower.sentCommit(commits.committed());
    }

    /** Sends loaded entries to the followers that wait for them. */
    public void loaded(long from, List<Entry> entries) {
        for (Progress follower : followers) {
            long end = witnesses.end(follower);
            // If the list is empty, the entries are requested again.
            if (follower.loaded(from) && !entries.isEmpty() && from <= end) {
                sendEntries(follower, firstOf(entries, end));
            }
        }
    }

    /** A page loaded for the state machine may exceed the size of one message. */
    private List<Entry> firstOf(List<Entry> entries, long last) {
        int end = 1;
        long bytes = entries.get(0).weightBytes();
        while (end < entries.size()
                && entries.get(end).index() <= last
                && bytes + entries.get(end).weightBytes() <= env.options().maxAppendBytes()) {
            bytes += entries.get(end).weightBytes();
            end++;
        }
        return entries.subList(0, end);
    }
}
