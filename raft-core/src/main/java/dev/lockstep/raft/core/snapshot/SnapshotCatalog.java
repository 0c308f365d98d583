package dev.lockstep.raft.core.snapshot;

import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.core.log.CommitQueue;
import dev.lockstep.raft.core.log.CorruptEntries;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a replica's snapshots and decides which are still needed. Older snapshots are deleted,
 * except while a peer fetches them.
 */
public final class SnapshotCatalog {
    /** The number of election timeouts for which a fetch request pins a snapshot. */
    private static final int PINNED_TIMEOUTS = 10;

    private final Environment env;
    private final Outbox outbox;
    private final LogView log;
    private final CorruptEntries corrupt;
    private final CommitQueue commits;

    /** The durable snapshots, oldest first. */
    private List<Held> held = Collections.emptyList();

    /**
     * A downloaded snapshot that is not installed yet, or null. It is kept while it may be needed:
     * deletion is asynchronous and could remove the same file after a second download installed it.
     */
    private @Nullable SnapshotMeta pending;

    /** The position of the snapshot being taken, or null. */
    private @Nullable LogPosition taking;

    /** The position of the full copy of a durable state that is being written, or null. */
    private @Nullable LogPosition copying;

    /** A durable snapshot, and when a peer last requested it. */
    static final class Held {
        final SnapshotMeta meta;
        private boolean fetched;
        private long fetchedNanos;

        /** Whether the file has turned out to be missing or corrupt. */
        private boolean lost;

        Held(SnapshotMeta meta) {
            this.meta = meta;
        }

        LogPosition position() {
            return meta.position();
        }

        void pin(long nowNanos) {
            fetched = true;
            fetchedNanos = nowNanos;
        }
    }

    public SnapshotCatalog(
            Environment env,
            Outbox outbox,
            LogView log,
            CorruptEntries corrupt,
            CommitQueue commits,
            @Nullable SnapshotMeta recovered) {
        this.env = env;
        this.outbox = outbox;
        this.log = log;
        this.corrupt = corrupt;
        this.commits = commits;
        if (recovered != null) {
            add(recovered);
        }
    }

    /** Returns whether no snapshot is being taken or waits to be installed. */
    public boolean isIdle() {
        return taking == null && copying == null && pending == null;
    }

    /** Returns whether a received snapshot waits to be installed. */
    public boolean hasPending() {
        return pending != null;
    }

    boolean isTaking() {
        return taking != null;
    }

    void setTaking(@Nullable LogPosition position) {
        taking = position;
    }

    /** Returns the index of the copy that is being written, or 0. */
    long copyingIndex() {
        return copying == null ? 0 : copying.index();
    }

    void setCopying(@Nullable LogPosition position) {
        copying = position;
    }

    /** Adds and pins a copy that newer snapshots have overtaken. */
    void addOlder(SnapshotMeta meta) {
        held.removeIf(one -> one.position().equals(meta.position()));
        Held copy = new Held(meta);
        copy.pin(env.now());
        held.add(copy);
        held.sort(Comparator.comparingLong(one -> one.position().index()));
    }

    public void onCopyFound(SnapshotMeta meta) {
        if (meta.position().index() <= newestIndex()) {
            addOlder(meta);
        }
    }

    public void onCopyExpired(SnapshotMeta rest) {
        held.replaceAll(
                one -> !one.lost && one.position().equals(rest.position()) ? new Held(rest) : one);
    }

    public boolean isEmpty() {
        return held.isEmpty();
    }

    void add(SnapshotMeta meta) {
        if (held.isEmpty()) {
            held = new ArrayList<>(1); // allocated on use, to keep idle groups small
        }
        held.add(new Held(meta));
    }

    Held newest() {
        return held.get(held.size() - 1);
    }

    /** Stops serving a snapshot. Its entry stays, because the log is compacted up to it. */
    public void markLost(long index) {
        for (Held one : held) {
            one.lost |= one.position().index() == index;
        }
    }

    public boolean isNewestLost() {
        return !held.isEmpty() && newest().lost;
    }

    void removeNewest() {
        held.remove(held.size() - 1);
    }

    public long newestIndex() {
        return held.isEmpty() ? 0 : held.get(held.size() - 1).position().index();
    }

    @Nullable Held newestFull(long atLeast) {
        for (int i = held.size() - 1; i >= 0; i--) {
            Held one = held.get(i);
            if (!one.lost && !one.meta.byReference() && one.position().index() >= atLeast) {
                return one;
            }
        }
        return null;
    }

    @Nullable Held find(FetchSnapshot request) {
        SnapshotId id = request.id();
        if (id == null) {
            return newestFull(request.atLeast());
        }
        for (Held one : held) {
            if (one.position().equals(id.position()) && !one.lost && !one.meta.byReference()) {
                return one;
            }
        }
        return null;
    }

    boolean isStateOfNewest(SnapshotMeta meta) {
        if (held.isEmpty() || meta.byReference()) {
            return false;
        }
        SnapshotMeta newest = held.get(held.size() - 1).meta;
        return (newest.byReference() || isNewestLost())
                && newest.position().equals(meta.position());
    }

    /** Returns whether a snapshot at this position covers entries that the log cannot supply. */
    public boolean isNeeded(LogPosition position) {
        long index = position.index();
        boolean isCorrupt = index > corrupt.intactUpTo();
        return mayBeNeeded(position) && (isCorrupt || index > commits.committed());
    }

    /** Returns whether it could become needed: any entry not yet dispatched may prove corrupt. */
    boolean mayBeNeeded(LogPosition position) {
        long index = position.index();
        return index >= log.base().index() && index > commits.dispatched();
    }

    /** Keeps the newer of two pending snapshots, which covers the older one. */
    void keepPending(SnapshotMeta meta) {
        SnapshotMeta before = pending;
        if (before != null && before.position().index() > meta.position().index()) {
            dropUnlessNeeded(meta.position());
            return;
        }
        pending = meta;
        if (before != null) {
            dropUnlessNeeded(before.position());
        }
    }

    @Nullable SnapshotMeta takePending() {
        SnapshotMeta meta = pending;
        pending = null;
        return meta;
    }

    /**
     * Deletes a snapshot unless its position is in use. Taken and fetched snapshots of one position
     * share a file.
     */
    void dropUnlessNeeded(LogPosition position) {
        if (!position.equals(taking)
                && !position.equals(copying)
                && !isPending(position)
                && held.stream().noneMatch(one -> one.position().equals(position))) {
            outbox.request(new SnapshotTask.Drop(position));
        }
    }

    void dropOld() {
        dropOld(Long.MAX_VALUE);
    }

    /** Deletes old snapshots, but keeps those from an index on if their download has begun. */
    void dropOld(long neededFrom) {
        long timeoutNanos = PINNED_TIMEOUTS * env.electionTimeoutNanos();
        long newest = newestIndex();
        held.removeIf(
                old -> {
                    boolean pinned =
                            old.fetched
                                    && (env.now() - old.fetchedNanos < timeoutNanos
                                            || old.position().index() >= neededFrom);
                    // A copy replaces the file at its position, so a deletion could hit the copy.
                    if (old.position().index() == newest
                            || pinned
                            || old.position().equals(copying)) {
                        return false;
                    }
                    outbox.request(new SnapshotTask.Drop(old.position()));
                    return true;
                });
    }

    private boolean isPending(LogPosition position) {
        return pending != null && pending.position().equals(position);
    }
}
