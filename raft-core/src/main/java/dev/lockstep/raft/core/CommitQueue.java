package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.model.Entry;
import java.util.ArrayDeque;
import java.util.List;

/**
 * Tracks the commit index and dispatches committed entries to the state machine, in log order and in batches, with a limit on the bytes being applied. Entries that are no longer cached are first loaded from disk, one page at a time.
 *
 * <p>{@code applied <= dispatched <= committed}
 *
 * <p>A leader applies backpressure to proposals when {@link #unappliedBytes} reaches its limit.
 */
final class CommitQueue {
    private final RaftCore core;
    private final ArrayDeque<Batch> applying = new ArrayDeque<>(1);
    private long committed;
    private long handed;
    private long applied;
    private long applyingBytes;
    private boolean loading;

    /**
     * The size of committed entries not yet dispatched, from {@code countedFrom} on. Entries recovered at startup are not in memory and are not counted.
     */
    private long waitingBytes;

    private long weighedFrom = Long.MAX_VALUE;

    private record Batch(long last, long bytes) {}

    CommitQueue(RaftCore core, long base) {
        this.core = core;
        committed = base;
        handed = base;
        applied = base;
    }

    long committed() {
        return committed;
    }

    long applied() {
        return applied;
    }

    long handed() {
        return handed;
    }

    /**
     * Returns the size of the entries committed since startup and not yet applied.
     */
    long unappliedBytes() {
        return waitingBytes + applyingBytes;
    }

    /**
     * Advances the commit index, stopping before the first corrupt entry.
     */
    void commitTo(long index) {
        assert index <= core.log.lastIndex()
                : "commit index " + index + " is after the last entry " + core.log.last();
        long before = committed;
        committed = Math.max(committed, Math.min(index, core.repair.soundUpTo()));
        weigh(before + 1);
    }

    /**
     * Adds the cached committed entries from an index on to {@code waitingBytes}.
     */
    private void weigh(long from) {
        long first = Math.max(from, core.log.cacheFrom());
        if (first <= committed && !core.self.isWitness()) {
            waitingBytes += core.log.bytes(first, committed);
            weighedFrom = Math.min(weighedFrom, first);
        }
    }

    /**
     * Dispatches committed entries up to the limit on bytes being applied.
     */
    void handOut() {
        if (core.self.isWitness()) {
            passBy();
            return;
        }
        long until = mayHandOut();
        while (handed < until && !loading && applyingBytes < core.options.maxApplyingBytes()) {
            long room = core.options.maxApplyingBytes() - applyingBytes;
            if (!core.log.caches(handed + 1)) {
                loading = true;
                core.outbox.add(new Effect.Load(handed + 1, (int) room));
                return;
            }
            handOut(core.log.cached(handed + 1, until, room));
        }
    }

    /**
     * Returns the highest index that may be dispatched.
     */
    private long mayHandOut() {
        // A committed entry may be found corrupt before it is applied.
        long until = Math.min(committed, core.repair.soundUpTo());
        if (core.ownState == null) {
            return until;
        }
        // A durable state that must be rebuilt is left untouched until the whole log is readable.
        if (handed == 0 && core.ownState.index() == 0 && core.repair.isNeeded()) {
            return 0;
        }
        // A state that survives a crash must not be ahead of the local durable log.
        return Math.min(until, core.disk.durableIndex());
    }

    /**
     * A witness applies nothing, but its log still counts towards compaction.
     */
    private void passBy() {
        if (handed < committed) {
            core.snapshots.handed(committed, (committed - handed) * Entry.OVERHEAD_BYTES);
            handed = committed;
            applied = committed;
        }
    }

    /**
     * Dispatches entries loaded from disk. The list is empty if they were overwritten since the request; they are then requested again. It may extend past the dispatch limit, for example with entries that are written but not yet synced.
     */
    void loaded(long from, List<Entry> entries) {
        if (!loading || from != handed + 1) {
            return;
        }
        loading = false;
        long end = Math.min(entries.size(), mayHandOut() - handed);
        if (end > 0) {
            handOut(entries.subList(0, (int) end));
        }
    }

    void applied(long index) {
        assert index <= handed : "applied index " + index + " exceeds dispatched index " + handed;
        applied = Math.max(applied, index);
        while (!applying.isEmpty() && applying.peekFirst().last() <= index) {
            applyingBytes -= applying.removeFirst().bytes();
            core.health.machine.answered(core.now());
        }
    }

    /**
     * Skips to an installed snapshot, which replaces all entries up to the index.
     */
    void restartAt(long index) {
        assert index > handed : "snapshot index " + index + " is not after dispatched index " + handed;
        committed = Math.max(committed, index);
        handed = index;
        loading = false;
        waitingBytes = 0;
        weighedFrom = Long.MAX_VALUE;
        weigh(index + 1);
        if (core.self.isWitness()) {
            applied = index;
        }
    }

    private void handOut(List<Entry> entries) {
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            int weight = entries.get(i).weightBytes();
            bytes += weight;
            waitingBytes -= handed + i + 1 >= weighedFrom ? weight : 0;
            core.snapshots.handed(handed + i + 1, weight);
        }
        handed += entries.size();
        applying.addLast(new Batch(handed, bytes));
        applyingBytes += bytes;
        core.health.machine.asked(core.now());
        core.outbox.add(new Effect.Apply(entries));
    }
}
