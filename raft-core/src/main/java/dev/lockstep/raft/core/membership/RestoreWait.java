package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.health.ReservedStalls;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.state.Environment;

/**
 * Tells whether a learner that needs no comparison is still restoring its state or replaying the
 * log. It reports a stall meanwhile, but so does one whose apply thread is merely busy. A restore's
 * stall grows with the time, and a steady lag does not. For a lag that grows too, the leader
 * appends a request for a comparison. A learner reports on that entry even without a hash, which
 * proves that it has applied all earlier ones.
 *
 * <p>A group with a hash gets no such request, because every voter would hash its state. Without a
 * request, the wait is bounded.
 */
final class RestoreWait {
    private static final long NOT_STALLED = Long.MAX_VALUE;

    private final Environment env;
    private final LogView log;
    private final Reconfiguration.Leadership leader;
    private final Progress learner;

    /** The leader's last index when the learner, which had the log, began to report a stall. */
    private long stalledAtIndex = NOT_STALLED;

    private long stalledNanos;
    private long waitedNanos;
    private long nextRequestNanos;
    private long unprovableNanos;

    RestoreWait(Environment env, LogView log, Reconfiguration.Leadership leader, Progress learner) {
        this.env = env;
        this.log = log;
        this.leader = leader;
        this.learner = learner;
    }

    /** Returns whether to wait, given the latest index on which the learner has reported. */
    boolean isPending(long reportedIndex) {
        return isStalled()
                && !lagsSteadily()
                && reportedIndex <= stalledAtIndex
                && unprovableNanos <= PromotionGate.MAX_TIMEOUTS * env.electionTimeoutNanos();
    }

    private boolean isStalled() {
        return learner.isStalledFor(ReservedStalls.unknownLengthNanos(env));
    }

    /**
     * A stall is the longer of two consecutive waits for committed entries (see {@code Readiness}).
     * If both began after the learner had the log, it has applied that log.
     */
    private boolean lagsSteadily() {
        long timeoutNanos = env.electionTimeoutNanos();
        long lagNanos = learner.stalledMillis() * 1_000_000;
        boolean isMeasured = lagNanos > ReservedStalls.unknownLengthNanos(env);
        return isMeasured && 2 * lagNanos + timeoutNanos < stalledNanos;
    }

    /** Starts the wait again if the learner has lost touch with the log, or is not stalled. */
    void onHeartbeat(boolean hasLog) {
        if (hasLog && isStalled()) {
            stalledAtIndex = Math.min(stalledAtIndex, log.lastIndex());
            stalledNanos += env.heartbeatNanos();
        } else {
            stalledNanos = 0;
            stalledAtIndex = NOT_STALLED;
            waitedNanos = 0;
            unprovableNanos = 0;
            nextRequestNanos = PromotionGate.QUIET_TIMEOUTS * env.electionTimeoutNanos();
        }
    }

    /**
     * Called once per heartbeat while a promotion waits. A report can be lost, so it asks again.
     */
    void keepWaiting() {
        waitedNanos += env.heartbeatNanos();
        if (leader.mayHaveHash() || !leader.canCompare()) {
            unprovableNanos += env.heartbeatNanos();
        } else if (waitedNanos >= nextRequestNanos) {
            leader.onCompareUrgently(Long.MAX_VALUE, false);
            nextRequestNanos =
                    2 * waitedNanos + PromotionGate.RETRY_TIMEOUTS * env.electionTimeoutNanos();
        }
    }
}
