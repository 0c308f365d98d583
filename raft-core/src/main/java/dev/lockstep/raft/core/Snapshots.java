package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to take a snapshot (chapter 5), and compacts the log once the snapshot is durable.
 *
 * <p>If the state machine persists its own state, snapshots are taken by reference: they contain no state and cannot be fetched. A full snapshot is taken when a peer requests one.
 */
final class Snapshots {
    /**
     * The number of election timeouts for which a fetch request pins a snapshot.
     */
    private static final int PINNED_TIMEOUTS = 10;

    /**
     * The most log retained for a follower that fetches a snapshot, in snapshot intervals.
     */
    private static final long SNAPSHOTS_BEHIND = 4;

    final SnapshotFetch fetch;
    private final RaftCore core;
    private final Compaction compaction;

    /**
     * The durable snapshots, oldest first.
     */
    private final List<Held> held = new ArrayList<>(1);

    /**
     * A downloaded snapshot that is not installed yet, or null. It is kept while it may be needed: deletion is asynchronous and could remove the same file after a second download installed it.
     */
    private @Nullable SnapshotMeta arrived;

    /**
     * The position of the snapshot being taken, or null.
     */
    private @Nullable LogPosition taking;

    private boolean wanted;

    /**
     * Whether a peer needs a full snapshot while all are by reference.
     */
    private boolean stateWanted;

    /**
     * Whether the next compaction should retain no log tail.
     */
    private boolean crowded;

    private static final class Held {
        final SnapshotMeta meta;
        boolean fetched;
        long fetchedNanos;

        Held(SnapshotMeta meta) {
            this.meta = meta;
        }

        LogPosition position() {
            return meta.position();
        }
    }

    Snapshots(RaftCore core, @Nullable SnapshotMeta recovered) {
        this.core = core;
        this.fetch = new SnapshotFetch(core);
        this.compaction =
                new Compaction(
                        recovered == null ? 0 : recovered.position().index(),
                        core.options.keptLogBytes());
        if (recovered != null) {
            held.add(new Held(recovered));
        }
    }

    void on(SnapshotEvent news) {
        if (news instanceof SnapshotEvent.Taken taken) {
            onTaken(taken.meta());
        } else if (news instanceof SnapshotEvent.Failed) {
            taking = null;
            stateWanted = false; 
        } else if (news instanceof SnapshotEvent.Stored stored) {
            fetch.onStored(stored);
        } else if (news instanceof SnapshotEvent.Received received) {
            onReceived(received);
        } else if (news instanceof SnapshotEvent.Unusable unusable) {
            fetch.onEnd(unusable.id());
        } else if (news instanceof SnapshotEvent.Damaged damaged) {
            fetch.onDamaged(damaged.id());
        } else if (news instanceof SnapshotEvent.Crowded) {
            crowded = true;
            wanted = true;
        } else {
            wanted = true;
        }
    }

    /** Whether none is being taken or fetched here, or about to be. */
    boolean isIdle() {
        return taking == null && arrived == null && !wanted && !stateWanted && fetch.isIdle();
    }


    void handed(long index, long bytes) {
        compaction.handed(index, bytes);
    }

    /**
     * Takes a snapshot of all dispatched entries if one is due.
     */
    void takeIfDue() {
        long index = core.commits.handed();
        boolean withState = stateWanted && reachesOwnState(index);
        boolean due = wanted || withState || isEnough(index);
        // The term must be durable first, or a restart would find a log ahead of its hard state.
        if (!due || taking != null || !core.disk.termIsDurable()) {
            return;
        }
        wanted = false;
        if (index <= newestIndex() && !withState) {
            if (crowded) {
                cutLog(newestIndex());
            }
            return;
        }
        taking = core.log.positionAt(index);
        compaction.taking(index);
        Configurations.At configuration = core.configurations.at(index);
        request(
                new SnapshotTask.Take(
                        new SnapshotMeta(
                                taking,
                                configuration.index(),
                                configuration.membership(),
                                core.log.newestTimestampMillis(),
                                core.ownState != null && !withState)));
    }

    /**
     * After a restart, a durable state is ahead of the dispatched index at first.
     */
    private boolean reachesOwnState(long index) {
        return core.ownState == null || index >= core.ownState.index();
    }

    /**
     * Returns whether enough was dispatched since the last snapshot.
     */
    private boolean isEnough(long index) {
        int entries = core.options.snapshotEntries();
        return compaction.bytesSinceLast() >= core.options.snapshotBytes()
                || (entries > 0 && index - compaction.lastIndex() >= entries);
    }

    private void onTaken(SnapshotMeta meta) {
        taking = null;
        if (isStateOfNewest(meta)) {
            held.remove(held.size() - 1); // the full snapshot replaced the file of the reference
            addForFetching(meta);
            return;
        }
        if (meta.position().index() <= newestIndex()) {
            dropUnlessNeeded(meta.position()); // a newer one was installed meanwhile
            return;
        }
        if (meta.position().index() > core.commits.committed()) {
            install(meta); // a witness stored its leader's position
            return;
        }
        if (stateWanted && !meta.byReference()) {
            addForFetching(meta);
        } else {
            held.add(new Held(meta));
        }
        core.configurations.forgetBefore(meta.position().index());
        cutLog(meta.position().index());
        dropOld();
    }

    private boolean isStateOfNewest(SnapshotMeta meta) {
        if (held.isEmpty() || meta.byReference()) {
            return false;
        }
        SnapshotMeta newest = held.get(held.size() - 1).meta;
        return newest.byReference() && newest.position().equals(meta.position());
    }

    /**
     * Pins the snapshot until the peer has had time to repeat its request.
     */
    private void addForFetching(SnapshotMeta meta) {
        stateWanted = false;
        Held one = new Held(meta);
        one.fetched = true;
        one.fetchedNanos = core.now();
        held.add(one);
    }

    /**
     * Persists the leader's snapshot position on a witness, which needs no download. The leader repeats its offer until this succeeds.
     */
    void store(SnapshotMeta meta) {
        if (taking == null && core.disk.termIsDurable()) {
            taking = meta.position();
            request(new SnapshotTask.Take(meta));
        }
    }

    /**
     * Deletes a snapshot unless its position is in use. Taken and fetched snapshots of one position share a file.
     */
    private void dropUnlessNeeded(LogPosition position) {
        if (!position.equals(taking)
                && !isArrived(position)
                && held.stream().noneMatch(one -> one.position().equals(position))) {
            request(new SnapshotTask.Drop(position));
        }
    }

    private void cutLog(long snapshot) {
        long needed = neededBehind(snapshot);
        long cut = compaction.cut(needed);
        if (crowded) {
            crowded = false;
            cut = needed;
        }
        if (cut > core.log.base().index()) {
            core.log.moveBase(core.log.positionAt(cut));
            core.repair.forgetUpTo(cut);
        }
    }

    /**
     * Returns the highest index that may be compacted. A follower that fetches a snapshot needs the entries after it, and would never catch up if snapshots were taken faster than they are sent. Those entries are retained up to a size limit, and only for responsive followers.
     */
    private long neededBehind(long snapshot) {
        if (!(core.behaviour() instanceof Leader leader)) {
            return snapshot;
        }
        long needed = snapshot;
        for (Progress follower : leader.followers()) {
            boolean alive =
                    core.now() - follower.heardNanos() < core.options.electionTimeout().toNanos();
            if (alive && follower.fetching() != 0) {
                needed = Math.min(needed, follower.fetching());
            }
        }
        long most = SNAPSHOTS_BEHIND * core.options.snapshotBytes();
        return compaction.between(needed, snapshot) <= most ? needed : snapshot;
    }

    private void dropOld() {
        long patience = PINNED_TIMEOUTS * core.options.electionTimeout().toNanos();
        long newest = newestIndex();
        held.removeIf(
                old -> {
                    boolean pinned = old.fetched && core.now() - old.fetchedNanos < patience;
                    if (old.position().index() == newest || pinned) {
                        return false;
                    }
                    request(new SnapshotTask.Drop(old.position()));
                    return true;
                });
    }


    /**
     * Offers a snapshot to a follower whose next entry has been compacted.
     */
    void offer(Progress follower, Iterable<Progress> others) {
        if (follower.mayBeOffered(core.now(), core.options.electionTimeout().toNanos() / 2)) {
            long base = core.log.base().index();
            Held newest = held.get(held.size() - 1);
            Held whole = newestWhole(base);
            LogPosition position = (whole == null ? newest : whole).position();
            follower.offered(core.now(), position.index(), base);
            core.outbox.send(
                    follower.replica,
                    follower.replica.isWitness()
                            ? new InstallPosition(core.term(), newest.meta.ofTheLog())
                            : new InstallSnapshot(
                                    core.term(), position, base, source(follower, others)));
        }
    }

    private @Nullable Held newestWhole(long atLeast) {
        for (int i = held.size() - 1; i >= 0; i--) {
            Held one = held.get(i);
            if (!one.meta.byReference() && one.position().index() >= atLeast) {
                return one;
            }
        }
        return null;
    }

    /**
     * Chooses an up-to-date follower as the source if allowed, to offload the leader.
     */
    private ReplicaId source(Progress follower, Iterable<Progress> others) {
        long patience = core.options.electionTimeout().toNanos();
        if (core.options.snapshotsFromFollowers()) {
            for (Progress other : others) {
                if (other != follower
                        && !other.replica.isWitness()
                        && other.match() >= newestIndex()
                        && core.now() - other.heardNanos() < patience) {
                    return other.replica;
                }
            }
        }
        return core.self;
    }

    void onFetch(ReplicaId from, FetchSnapshot request) {
        Held found = core.self.isWitness() ? null : find(request);
        if (found != null && from.isWitness()) {
            core.behaviour().onTooOld(from); // a witness needs only the position
            return;
        }
        if (found == null) {
            // A replica that lost its snapshot may need one that has not been taken yet.
            boolean isLast = core.leader() == null || core.leader().equals(core.self);
            wanted |=
                    isLast
                            && request.id() == null
                            && newestIndex() < request.atLeast()
                            && core.commits.handed() >= request.atLeast();
            // A snapshot of an earlier state would not satisfy the request.
            stateWanted |=
                    core.ownState != null
                            && request.id() == null
                            && !held.isEmpty()
                            && core.commits.handed() >= request.atLeast();
            core.outbox.send(from, SnapshotChunk.NONE);
            return;
        }
        found.fetched = true;
        found.fetchedNanos = core.now();
        request(
                new SnapshotTask.SendChunk(
                        from,
                        found.position(),
                        request.id(),
                        request.offset(),
                        core.options.snapshotChunkBytes()));
    }

    private @Nullable Held find(FetchSnapshot request) {
        SnapshotId id = request.id();
        if (id == null) {
            return newestWhole(request.atLeast());
        }
        for (Held one : held) {
            if (one.position().equals(id.position()) && !one.meta.byReference()) {
                return one;
            }
        }
        return null;
    }


    /**
     * A fetched snapshot is durable. What this replica knows to be committed anyway it needs no
     * snapshot for; one that leads or campaigns has other sorrows, and installs it when it follows.
     */
    private void onReceived(SnapshotEvent.Received received) {
        fetch.onEnd(received.id());
        install(received.meta());
    }

    /**
     * Returns whether a snapshot at this position covers entries that the log cannot supply.
     */
    boolean isNeeded(LogPosition position) {
        long index = position.index();
        boolean isDamaged = index > core.repair.soundUpTo();
        return mayBeNeeded(position) && (isDamaged || index > core.commits.committed());
    }

    /**
     * Returns whether it could become needed: any entry not yet dispatched may prove corrupt.
     */
    private boolean mayBeNeeded(LogPosition position) {
        long index = position.index();
        return index >= core.log.base().index() && index > core.commits.handed();
    }

    private void install(SnapshotMeta meta) {
        LogPosition position = meta.position();
        if (!mayBeNeeded(position)) {
            dropUnlessNeeded(position);
            return;
        }
        if (!isNeeded(position) || !(core.behaviour() instanceof Follower follower)) {
            keep(meta);
            return;
        }
        // If the log contains the position, it matches up to there and later entries may be valid.
        // Otherwise the whole log is outdated or conflicts (§5.1).
        boolean rest = core.log.holds(position);
        core.configurations.restartAt(meta.configurationIndex(), meta.membership(), rest);
        core.logRestartsAt(position, meta.timestampMillis());
        core.commits.restartAt(position.index());
        compaction.restartAt(position.index());
        held.add(new Held(meta));
        if (!core.self.isWitness()) {
            request(new SnapshotTask.Restore(meta));
        }
        follower.installed(position.index());
        dropOld();
    }

    /**
     * Keeps the newer of two pending snapshots, which covers the older one.
     */
    private void keep(SnapshotMeta meta) {
        SnapshotMeta before = arrived;
        if (before != null && before.position().index() > meta.position().index()) {
            dropUnlessNeeded(meta.position());
            return;
        }
        arrived = meta;
        if (before != null) {
            dropUnlessNeeded(before.position());
        }
    }

    /**
     * Installs or deletes the pending snapshot if that is now possible. Called after each event.
     */
    void installArrived() {
        SnapshotMeta meta = arrived;
        if (meta != null) {
            arrived = null;
            install(meta);
        }
    }

    private boolean isArrived(LogPosition position) {
        return arrived != null && arrived.position().equals(position);
    }

    long newestIndex() {
        return held.isEmpty() ? 0 : held.get(held.size() - 1).position().index();
    }

    private void request(SnapshotTask work) {
        core.outbox.add(new Effect.Snapshots(work));
    }
}
