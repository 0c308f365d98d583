package dev.lockstep.raft.core.health;

import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.Membership;

/**
 * Tracks stalls of this replica's disk and state machine. A heartbeat proves only that a thread is
 * running, so every response also reports the current stall. A full disk counts as stalled for at
 * least an election timeout, so its replica gives up leadership and is not chosen as a successor.
 *
 * <p>An idle leader rewrites its hard state every two election timeouts to detect a hung disk. The
 * runtime restarts the stall timer while the state machine is busy in a batch or a snapshot. A
 * replica with a slow disk reports its latency as a stall for some time afterwards, so that
 * priority and balancing skip it while it is much slower than the leader.
 *
 * <p>A replica whose snapshots fail near its log limit reports the longest stall with which it can
 * still serve. A leader in the same state then does not hand over to it, but a drain or an operator
 * still can, as in the rolling restart that raises the limit.
 */
public final class Health {
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int WITHOUT_SNAPSHOT_TIMEOUTS = 10;
    private static final long NOT_FULL = Long.MIN_VALUE;

    /** When the disk became full, or {@link #NOT_FULL}. */
    private long fullSinceNanos = NOT_FULL;

    /** Until when this replica should not lead, because it has no snapshot for its followers. */
    private long withoutSnapshotUntilNanos = Long.MIN_VALUE;

    /**
     * Since when failed snapshots keep the log from being compacted, or {@link #NOT_FULL}. Only a
     * snapshot of its own ends this: one from the leader empties the log, but repairs nothing.
     */
    private long uncompactableSinceNanos = NOT_FULL;

    private boolean hasSnapshotFailed;
    private boolean isAtLogLimit;
    private boolean draining;
    private Standing standing = Standing.CLEARED;
    private long openedIndex;
    private boolean mayHaveHash;
    private boolean withholdsResults;

    public final TransferBackoff transfers;
    public final DiskMonitor disk;
    public final StallTimer machine = new StallTimer();

    /** Adds to the stall reported to the leader, but never makes a leader hand over. */
    public final Readiness readiness;

    public final FullDiskLag fullDiskLag = new FullDiskLag();

    public final ElectionBackoff elections;

    private final Environment env;

    public Health(Environment env) {
        this.env = env;
        this.readiness = new Readiness(env);
        this.transfers = new TransferBackoff(env);
        this.disk = new DiskMonitor(env, transfers);
        this.elections = new ElectionBackoff(env);
    }

    /** Reports a stall for a while after a failure to replace a lost snapshot. */
    public void cannotServeSnapshot() {
        withoutSnapshotUntilNanos =
                env.now() + WITHOUT_SNAPSHOT_TIMEOUTS * env.electionTimeoutNanos();
    }

    /** Records the failure of a snapshot that would have compacted the log. */
    public void snapshotFailed() {
        hasSnapshotFailed = true;
    }

    public void snapshotTaken() {
        hasSnapshotFailed = false;
        uncompactableSinceNanos = NOT_FULL;
    }

    /** Records how full the log is after an event. */
    public void updateLog(boolean isNearLimit, boolean isAtLimit) {
        isAtLogLimit = isAtLimit;
        if (hasSnapshotFailed && isNearLimit && uncompactableSinceNanos == NOT_FULL) {
            uncompactableSinceNanos = env.now();
        }
    }

    /** Returns whether the log takes no commands, and snapshots fail to free it. */
    public boolean isStuckAtLogLimit() {
        return isAtLogLimit && uncompactableSinceNanos != NOT_FULL;
    }

    /** Meaningful only while {@link #isStuckAtLogLimit}. */
    public long uncompactableSinceNanos() {
        return uncompactableSinceNanos;
    }

    public void diskFull(boolean now) {
        fullSinceNanos = !now ? NOT_FULL : fullSinceNanos == NOT_FULL ? env.now() : fullSinceNanos;
    }

    /** Returns when the disk became full. Meaningful only while it is full. */
    public long fullSinceNanos() {
        return fullSinceNanos;
    }

    /** Returns whether the disk is full, but nothing keeps this replica from serving reads. */
    public boolean servesOnlyReads() {
        return fullSinceNanos != NOT_FULL
                && !differs()
                && !fullDiskLag.isLagging()
                && Math.max(machine.nanos(env.now()), readiness.delayNanos())
                        < env.electionTimeoutNanos();
    }

    public void draining(boolean now) {
        draining = now;
    }

    /** Returns whether this replica should lead only if no other can. */
    public boolean isDraining() {
        return draining;
    }

    public Standing standing() {
        return standing;
    }

    /** Returns false if this replica's state is known to take no part in comparisons. */
    public boolean mayHaveHash() {
        return mayHaveHash;
    }

    public void mayHaveHash(boolean now) {
        mayHaveHash = now;
    }

    /** Returns whether the replica answers nothing itself, because it awaits its comparison. */
    public boolean withholdsResults() {
        return withholdsResults;
    }

    public void withholdsResults(boolean now) {
        withholdsResults = now;
    }

    /** Returns the index at which the replica opened, or 0 without an opening comparison. */
    public long openedIndex() {
        return openedIndex;
    }

    public void standing(Standing now, long openedIndex) {
        this.openedIndex = openedIndex;
        standing = now;
    }

    /**
     * Returns whether the state has failed a comparison. As a leader, it then counts as stalled.
     */
    public boolean differs() {
        return standing == Standing.DIFFERS;
    }

    /**
     * Neither priority nor balancing may choose a replica whose state may be found to differ. A
     * learner's priority only tells the leader that its promotion need not wait for a comparison.
     */
    public int reportedPriority(Membership members, boolean hasSeenCommands) {
        boolean isInDoubt = standing == Standing.PENDING && hasSeenCommands;
        boolean isUnclearedLearner = standing != Standing.CLEARED && !members.isVoter(env.self());
        return isInDoubt || isUnclearedLearner ? 0 : env.options().electionPriority();
    }

    /** Returns the stall to report in a heartbeat response. */
    public long reportedStallMillis() {
        return reported(stalledMillis());
    }

    private long reported(long millis) {
        boolean healthy = millis * NANOS_PER_MILLI < env.electionTimeoutNanos() / 2;
        return differs()
                ? ReservedStalls.DIFFERS_MILLIS
                : draining && healthy ? ReservedStalls.DRAINED_MILLIS : millis;
    }

    public long stalledNanos() {
        return Math.max(disk.stall.nanos(env.now()), acknowledgedStallNanos());
    }

    /**
     * Returns the stall to report in an acknowledgement, which itself proves that the disk
     * responds.
     */
    public long acknowledgedStallMillis() {
        return reported(Math.max(acknowledgedStallNanos(), delayNanos()) / NANOS_PER_MILLI);
    }

    private long delayNanos() {
        long ofStorage =
                uncompactableSinceNanos == NOT_FULL
                        ? disk.reportedNanos()
                        : ReservedStalls.failingSnapshotsNanos(env);
        return Math.max(readiness.delayNanos(), ofStorage);
    }

    /** Returns the stall that has another cause than a write in progress. */
    public long acknowledgedStallNanos() {
        long full =
                fullSinceNanos == NOT_FULL
                        ? 0
                        : Math.max(env.electionTimeoutNanos(), env.now() - fullSinceNanos);
        boolean isUnfit = differs() || env.now() < withoutSnapshotUntilNanos;
        long lost = isUnfit ? env.electionTimeoutNanos() : 0;
        return Math.max(Math.max(full, lost), machine.nanos(env.now()));
    }

    /** Returns whether disk and state machine have no pending work and the disk is not full. */
    public boolean isIdle() {
        return disk.stall.isIdle() && machine.isIdle() && fullSinceNanos == NOT_FULL;
    }

    public long stalledMillis() {
        return Math.max(stalledNanos(), delayNanos()) / NANOS_PER_MILLI;
    }

    /** Returns whether the disk has been idle for so long that it should be probed. */
    public boolean needsDiskProbe() {
        return disk.stall.idleNanos(env.now()) >= transfers.firstNanos();
    }
}
