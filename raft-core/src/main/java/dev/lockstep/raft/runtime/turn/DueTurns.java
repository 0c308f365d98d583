package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.runtime.loop.TaskLists;
import dev.lockstep.raft.spi.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Runs the turns of a core loop's batch, and tells whether that loop is busy. Confined to it.
 *
 * <p>Each loop sees only its part of the host's writes, so the recent batches of the other loops
 * count too. Their first write does not, or a light load on many loops would look busy.
 */
public final class DueTurns {
    /**
     * From this many writing groups in one batch, their messages and wake-ups are worth merging.
     */
    public static final int MANY_GROUPS = 32;

    /** How long a batch with many writes counts, because small batches come between large ones. */
    private static final long BUSY_NANOS = 25_000_000;

    final TaskLists<GroupTurn.Task> tasks = new TaskLists<>();
    private final List<GroupTurn> due = new ArrayList<>();

    /** Storing what was read keeps the JIT compiler from removing the reads. */
    @SuppressWarnings("UnusedVariable")
    private long prefetched;

    private int writesInBatch;
    private long busyUntilNanos = Long.MIN_VALUE;

    private final List<DueTurns> ofHost;
    private long lastWriteNanos;

    // The latest batch with several writes, for the other loops.
    private volatile int furtherWrites;
    private volatile long furtherUntilNanos = Long.MIN_VALUE;

    /**
     * Creates the turns of a loop, given those of the host's first loop unless this is the first.
     */
    DueTurns(@Nullable DueTurns first) {
        ofHost = first == null ? new CopyOnWriteArrayList<>() : first.ofHost;
        ofHost.add(this);
    }

    void add(GroupTurn turn) {
        due.add(turn);
    }

    boolean isEmpty() {
        return due.isEmpty();
    }

    void countWrite(long nowNanos) {
        lastWriteNanos = nowNanos;
        if (++writesInBatch >= MANY_GROUPS) {
            busyUntilNanos = nowNanos + BUSY_NANOS;
        }
    }

    private void countWithOtherLoops() {
        furtherWrites = writesInBatch - 1;
        furtherUntilNanos = lastWriteNanos + BUSY_NANOS;
        int writes = 1;
        for (int i = 0; i < ofHost.size() && writes < MANY_GROUPS; i++) {
            DueTurns each = ofHost.get(i);
            writes += lastWriteNanos < each.furtherUntilNanos ? each.furtherWrites : 0;
        }
        if (writes >= MANY_GROUPS) {
            busyUntilNanos = furtherUntilNanos;
        }
    }

    /** Returns whether many groups have just written together. Heartbeats do not count. */
    public boolean isBusy(long nowNanos) {
        return nowNanos < busyUntilNanos;
    }

    /** Runs the turns, including those that become due meanwhile, and returns their number. */
    int runAll(Clock clock) {
        boolean isCrowded = due.size() >= MANY_GROUPS && isBusy(clock.nanoTime());
        for (int from = 0, until; from < due.size(); from = until) {
            until = Math.min(due.size(), from + (isCrowded ? MANY_GROUPS : 1));
            runTurns(from, until, isCrowded);
        }
        int count = due.size();
        due.clear();
        if (writesInBatch > 1) {
            countWithOtherLoops();
        }
        writesInBatch = 0;
        return count;
    }

    /**
     * Runs a few turns together. Their objects are loaded first, so that the cache misses overlap.
     * The code of their tasks then fits the instruction cache, and so does that of their drains.
     */
    private void runTurns(int from, int until, boolean prefetches) {
        for (int pass = 0; prefetches && pass < WorkingSet.PASSES; pass++) {
            for (int i = from; i < until; i++) {
                prefetched += due.get(i).prefetch(pass);
            }
        }
        for (int i = from; i < until; i++) {
            due.get(i).runTasks();
        }
        for (int i = from; i < until; i++) {
            due.get(i).drainEffects();
            if (prefetches) {
                due.get(i).listWorkingSet();
            }
        }
    }
}
