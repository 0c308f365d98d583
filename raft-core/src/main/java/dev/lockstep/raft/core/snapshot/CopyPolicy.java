package dev.lockstep.raft.core.snapshot;

import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides which member copies a durable state for a lagging replica, and when a failed copy is
 * retried.
 *
 * <p>A leader delegates the copy if the options say so or its own last copy failed. It skips a
 * source that reports a failure or does not deliver in time, and is itself the last resort.
 */
final class CopyPolicy {
    /** The pause starts at the duration of the attempt, so failures take 1/17 of the time. */
    private static final int MAX_DOUBLINGS = 4;

    private static final long MAX_PAUSE_TIMEOUTS = 600;

    /** The time per byte that a source may take for its copy: 8 MB/s. */
    private static final long SLOWEST_BYTE_NANOS = 125;

    private final Environment env;
    private final List<ReplicaId> skipped = new ArrayList<>();
    private int failures;
    private long startedNanos;
    private long retryNanos;

    /** Whether a replica waits for a source, since when, and when it last said so. */
    private boolean waiting;

    private long waitingSinceNanos;
    private long requestedNanos;

    CopyPolicy(Environment env) {
        this.env = env;
    }

    void started() {
        startedNanos = env.now();
    }

    void succeeded() {
        failures = 0;
    }

    void failed() {
        long timeoutNanos = env.electionTimeoutNanos();
        long leastNanos = failures == 0 ? 0 : timeoutNanos; // one failure may be transient
        long pauseNanos = Math.max(leastNanos, env.now() - startedNanos) << failures;
        retryNanos = env.now() + Math.min(pauseNanos, MAX_PAUSE_TIMEOUTS * timeoutNanos);
        failures = Math.min(failures + 1, MAX_DOUBLINGS);
        skipped.clear();
        waiting = false;
    }

    boolean isBackingOff() {
        return failures > 0 && env.now() - retryNanos < 0;
    }

    boolean delegates() {
        return env.options().snapshotsFromFollowers() || failures > 0;
    }

    /** Returns the member that should copy its state for a follower. */
    ReplicaId source(Progress follower, Iterable<Progress> others, long base) {
        if (delegates()) {
            for (Progress other : others) {
                if (other != follower
                        && !other.replica.isWitness()
                        && !other.differs()
                        && other.match() >= base
                        && env.now() - other.heardNanos() < env.electionTimeoutNanos()
                        && !skipped.contains(other.replica)) {
                    return other.replica;
                }
            }
        }
        return env.self();
    }

    /** Records that a follower still lacks a copy. After a long gap, all sources qualify again. */
    void requested() {
        if (!waiting || env.now() - requestedNanos > patienceNanos()) {
            waiting = true;
            waitingSinceNanos = env.now();
            skipped.clear();
        }
        requestedNanos = env.now();
    }

    /** Skips a source that hangs, that the follower cannot reach, or that fails silently. */
    void skipIfLate(ReplicaId source, long stateBytes) {
        if ((env.now() - waitingSinceNanos - patienceNanos()) / SLOWEST_BYTE_NANOS > stateBytes) {
            skip(source);
        }
    }

    void skip(ReplicaId source) {
        if (!skipped.contains(source)) {
            skipped.add(source);
            waitingSinceNanos = env.now();
        }
    }

    private long patienceNanos() {
        return LogRetention.TRANSFER_PATIENCE * env.electionTimeoutNanos();
    }
}
