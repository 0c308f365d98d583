package dev.lockstep.raft.core.health;

import dev.lockstep.raft.core.state.Environment;

/**
 * Times this replica's writes, to detect a disk that is stalled or persistently slow. It judges by
 * latency and not by backlog, which backpressure keeps short.
 *
 * <p>A write is slow if it takes a fifth of the election timeout and at least two heartbeat
 * intervals, because the core may learn of a sync one interval late.
 *
 * <p>{@code SlowDiskTest} tests this mechanism.
 */
public final class DiskMonitor {
    /** Writes must have been slow for this many election timeouts, and this many samples. */
    private static final int PERSISTENCE = 5;

    final StallTimer stall = new StallTimer();
    private final Environment env;
    private final TransferBackoff transfers;
    private final WriteLatency latency = new WriteLatency();
    private long started;
    private long completed;

    /** The slow samples since the average was last fast. */
    private int slowSamples;

    private long slowSinceNanos;
    private long reportedNanos;
    private long reportedUntilNanos = Long.MIN_VALUE;

    DiskMonitor(Environment env, TransferBackoff transfers) {
        this.transfers = transfers;
        this.env = env;
    }

    public void started(long nowNanos) {
        stall.started(nowNanos);
        latency.started(++started, nowNanos);
    }

    public void completed(long nowNanos) {
        stall.completed(nowNanos);
        completed = Math.min(completed + 1, started);
        if (!latency.completed(completed, nowNanos)) {
            return;
        }
        if (latency.averageNanos() < slowWriteNanos(env)) {
            slowSamples = 0;
        } else if (latency.lowNanos() >= slowWriteNanos(env)) {
            slowSinceNanos = slowSamples == 0 ? nowNanos : slowSinceNanos;
            slowSamples = Math.min(slowSamples + 1, PERSISTENCE);
        }
        if (isSlow()) {
            reportedNanos = latency.lowNanos();
            // A disk that is slow only under load must not regain leadership in every pause.
            reportedUntilNanos = nowNanos + transfers.recoveryNanos(nowNanos - slowSinceNanos);
        }
    }

    /** Postpones the next probe of an idle disk. */
    public void resetIdleTime(long nowNanos) {
        stall.resetIdleTime(nowNanos);
    }

    /** Discards the outstanding writes, which will never complete. */
    public void forget() {
        stall.forget();
        completed = started;
        slowSamples = 0;
        latency.reset();
    }

    /**
     * Returns the latency from which a write is slow. The core may learn of a sync up to one
     * heartbeat interval late.
     */
    public static long slowWriteNanos(Environment env) {
        return Math.max(env.electionTimeoutNanos() / 5, 2 * env.heartbeatNanos());
    }

    /** A slow disk reports no more than failing snapshots, so that its replica can still serve. */
    private static long maxReportedNanos(Environment env) {
        return ReservedStalls.failingSnapshotsNanos(env);
    }

    /** Returns the stall that a replica with a slow disk reports at least. */
    public static long minReportedNanos(Environment env) {
        return Math.min(slowWriteNanos(env), maxReportedNanos(env));
    }

    public boolean isSlow() {
        return slowSamples == PERSISTENCE
                && latency.lowNanos() >= slowWriteNanos(env)
                && env.now() - slowSinceNanos >= PERSISTENCE * env.electionTimeoutNanos();
    }

    /** Returns a low estimate of the time that a write takes. */
    public long latencyNanos() {
        return latency.lowNanos();
    }

    /**
     * Returns the latency of a disk that was slow recently, or 0. It stays below the stall at which
     * a replica cannot serve, so that leadership can still be moved when all disks are slow.
     */
    long reportedNanos() {
        return env.now() < reportedUntilNanos ? Math.min(reportedNanos, maxReportedNanos(env)) : 0;
    }
}
