package dev.lockstep.raft.core.snapshot;

import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.KnownLeader;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;

/** Offers snapshots to a leader's lagging followers, and serves their chunks in any role. */
public final class SnapshotSender {
    private final Environment env;
    private final TermState terms;
    private final Outbox outbox;
    private final KnownLeader knownLeader;
    private final LogView log;
    private final CommitQueue commits;
    private final SnapshotCatalog snapshots;
    private final SnapshotTaker snapshotTaker;
    private final SnapshotRole role;

    public SnapshotSender(
            Environment env,
            TermState terms,
            Outbox outbox,
            KnownLeader knownLeader,
            LogView log,
            CommitQueue commits,
            SnapshotCatalog snapshots,
            SnapshotTaker snapshotTaker,
            SnapshotRole role) {
        this.env = env;
        this.terms = terms;
        this.outbox = outbox;
        this.knownLeader = knownLeader;
        this.log = log;
        this.commits = commits;
        this.snapshots = snapshots;
        this.snapshotTaker = snapshotTaker;
        this.role = role;
    }

    /** Offers a snapshot to a follower whose next entry has been compacted. */
    public void offer(Progress follower, Iterable<Progress> others) {
        if (follower.mayBeOffered(env.now(), env.electionTimeoutNanos() / 2)) {
            long base = Math.max(1, log.base().index()); // see Replicator.startsFromSnapshot
            SnapshotCatalog.Held newest = snapshots.newest();
            SnapshotCatalog.Held whole = snapshots.newestFull(base);
            LogPosition position = (whole == null ? newest : whole).position();
            follower.offered(env.now(), position.index(), base);
            outbox.send(
                    follower.replica,
                    follower.replica.isWitness()
                            ? new InstallPosition(terms.current(), newest.meta.ofTheLog())
                            : new InstallSnapshot(
                                    terms.current(), position, base, source(follower, others)));
        }
    }

    /** Chooses an up-to-date follower as the source if allowed, to offload the leader. */
    private ReplicaId source(Progress follower, Iterable<Progress> others) {
        if (env.durableState() != null) {
            ReplicaId source = snapshotTaker.copies().source(follower, others, log.base().index());
            if (!source.equals(env.self())) {
                snapshotTaker.retention().sourceDelegated();
            }
            return source;
        }
        long timeoutNanos = env.electionTimeoutNanos();
        if (env.options().snapshotsFromFollowers()) {
            for (Progress other : others) {
                if (other != follower
                        && !other.replica.isWitness()
                        && !other.differs()
                        && other.match() >= snapshots.newestIndex()
                        && env.now() - other.heardNanos() < timeoutNanos) {
                    return other.replica;
                }
            }
        }
        return env.self();
    }

    public void onFetch(ReplicaId from, FetchSnapshot request) {
        SnapshotCatalog.Held found = env.self().isWitness() ? null : snapshots.find(request);
        if (found != null && from.isWitness()) {
            role.offerSnapshot(from); // a witness needs only the position
            return;
        }
        if (found == null) {
            // A replica that lost its snapshot may need one that has not been taken yet.
            boolean isLast =
                    knownLeader.replica() == null || knownLeader.replica().equals(env.self());
            if (isLast
                    && request.id() == null
                    && snapshots.newestIndex() < request.atLeast()
                    && commits.dispatched() >= request.atLeast()) {
                snapshotTaker.request();
            }
            // A snapshot of an earlier state would not satisfy the request.
            if ((env.durableState() != null || snapshots.isNewestLost())
                    && request.id() == null
                    && (!snapshots.isEmpty() || (!isLast && request.atLeast() > 0))
                    && commits.dispatched() >= request.atLeast()) {
                requestFull(from);
            }
            outbox.send(from, SnapshotChunk.NONE);
            return;
        }
        found.pin(env.now());
        outbox.request(
                new SnapshotTask.SendChunk(
                        from,
                        found.position(),
                        request.id(),
                        request.offset(),
                        env.options().snapshotChunkBytes(),
                        request.acceptsCompressed() && env.options().snapshotCompression()));
    }

    private void requestFull(ReplicaId requester) {
        if (env.durableState() == null) {
            snapshotTaker.requestFull();
            return;
        }
        if (isDelegated(requester)) {
            return;
        }
        ReplicaId leader = knownLeader.replica();
        if (!snapshotTaker.copies().isBackingOff()) {
            snapshotTaker.requestFull();
        } else if (leader != null && !leader.equals(env.self())) {
            outbox.send(leader, SnapshotChunk.NONE); // so that it names another source
        }
    }

    /** A follower also asks its leader while the named source is still writing the copy. */
    private boolean isDelegated(ReplicaId requester) {
        for (Progress follower : role.followers()) {
            if (follower.replica.equals(requester) && follower.fetching() != 0) {
                CopyPolicy copies = snapshotTaker.copies();
                copies.requested();
                ReplicaId source = source(follower, role.followers());
                copies.skipIfLate(source, snapshotTaker.retention().stateBytes());
                return !source.equals(env.self());
            }
        }
        return false;
    }

    /** Handles a member's report that it has no snapshot. A leader then names another source. */
    public void onNoSnapshot(ReplicaId from) {
        if (env.durableState() != null && !role.followers().isEmpty()) {
            snapshotTaker.copies().skip(from);
        }
    }
}
