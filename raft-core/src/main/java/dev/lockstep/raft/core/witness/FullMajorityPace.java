package dev.lockstep.raft.core.witness;

import dev.lockstep.raft.core.health.DiskMonitor;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.state.Environment;

/**
 * Detects that a majority made of full replicas is persistently slower than one with witnesses.
 *
 * <p>One entry is timed at a time. Using a witness costs a copy of each write, so a delay counts
 * only if the witness would at least have halved it. Slow entries add their wait to the evidence,
 * and fast ones reduce it. The verdict changes only when the evidence is full or empty.
 *
 * <p>A write counts as slow from the same latency as in {@code DiskMonitor}.
 *
 * <p>A group that runs on the witness for this reason does so until the full majority is fast
 * again, or has caught up while the group was idle for an election timeout.
 *
 * <p>This bounds how long a slow follower delays writes beside a witness. {@code WitnessTest}
 * asserts the effect.
 */
final class FullMajorityPace {
    private final Environment env;
    private final ProgressTracker followers;

    /** The index that is being timed, or 0. */
    private long timed;

    private long startedNanos;
    private long completedNanos;

    /** How long the leader's own disk took for the timed entry; negative until it is known. */
    private long ownDiskNanos;

    private long lastIndex;
    private long appendedNanos;
    private long evidenceNanos;
    private boolean slow;

    FullMajorityPace(Environment env, ProgressTracker followers) {
        this.env = env;
        this.followers = followers;
        completedNanos = env.now();
    }

    /** Returns whether writes would be delayed. False for an idle group, before it quiesces. */
    boolean delaysWrites() {
        return slow && env.now() - appendedNanos < env.electionTimeoutNanos();
    }

    /**
     * Records the progress of the log.
     *
     * @param last the leader's last index
     * @param durable the highest index persisted by the leader
     * @param full the highest index persisted by a majority made of full replicas
     */
    void update(long last, long durable, long full) {
        if (last != lastIndex) {
            lastIndex = last;
            appendedNanos = env.now();
        }
        if (timed != 0) {
            long waitedNanos = env.now() - startedNanos;
            if (ownDiskNanos < 0 && Math.max(durable, full) >= timed) {
                ownDiskNanos = waitedNanos;
            }
            if (full >= timed) {
                record(waitedNanos);
                timed = 0;
            }
        }
        if (timed == 0 && full < last) {
            timed = last;
            startedNanos = env.now();
            ownDiskNanos = durable >= last ? 0 : -1;
        }
    }

    private void record(long waitedNanos) {
        long timeout = env.electionTimeoutNanos();
        long threshold = DiskMonitor.slowWriteNanos(env);
        // A witness receives a position only after the leader's sync, so the two times add up.
        if (waitedNanos >= threshold && waitedNanos / 2 - ownDiskNanos >= fastestQuorumNanos()) {
            // One outage, however long, is only half of the evidence.
            evidenceNanos = Math.min(2 * timeout, evidenceNanos + Math.min(waitedNanos, timeout));
            slow |= evidenceNanos == 2 * timeout;
        } else {
            // After a pause in the writes, one fast entry outweighs the old evidence.
            long weightNanos = Math.max(threshold, env.now() - completedNanos);
            evidenceNanos = Math.max(0, evidenceNanos - weightNanos);
            slow &= evidenceNanos > 0;
        }
        completedNanos = env.now();
    }

    private long fastestQuorumNanos() {
        return Long.MAX_VALUE - followers.reached(Long.MAX_VALUE, this::speed);
    }

    /** Inverts the latency, because a quorum is computed for the highest values. */
    private long speed(Progress follower) {
        return followers.isMissing(follower)
                ? 0
                : Long.MAX_VALUE - follower.latency.highNanos(env.now());
    }
}
