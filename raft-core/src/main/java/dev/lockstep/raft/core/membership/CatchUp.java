package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.HeartbeatRounds;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.state.Environment;

/**
 * Measures in rounds whether a learner keeps up (§4.2.1). A round ends when the learner has
 * responded and holds everything that was in the log when the round began. After several
 * consecutive rounds shorter than the election timeout, promoting it would delay no commit for
 * longer than that.
 *
 * <p>Rounds end at the leader's heartbeats, or earlier with the reply to a heartbeat of their own.
 */
final class CatchUp {
    private static final int ROUNDS = 3;

    private final Environment env;
    private final LogView log;
    private final Progress learner;
    private final long limitNanos;
    private long target;
    private long beginNanos;
    private int roundsInTime;

    /** The number of the heartbeat that was sent for this round, or 0. */
    private long awaitedHeartbeat;

    CatchUp(Environment env, LogView log, Progress learner) {
        this.env = env;
        this.log = log;
        this.learner = learner;
        this.limitNanos = env.electionTimeoutNanos();
        begin();
    }

    /** Called once per heartbeat, and when the round {@linkplain #isConfirmed is confirmed}. */
    void advance() {
        boolean inTime = env.now() - beginNanos < limitNanos;
        if (!inTime) {
            roundsInTime = 0;
        }
        if (learner.match() >= target
                && learner.heardNanos() >= beginNanos
                && learner.confirmedRound() >= awaitedHeartbeat) {
            roundsInTime += inTime ? 1 : 0;
            begin();
        }
    }

    /** Numbers a heartbeat and returns true, once per round, when the learner has the entries. */
    boolean requestConfirmation(HeartbeatRounds heartbeats) {
        if (isDone() || awaitedHeartbeat != 0 || learner.match() < target) {
            return false;
        }
        heartbeats.nextRound();
        awaitedHeartbeat = heartbeats.round();
        return true;
    }

    /** Returns whether the learner has answered a heartbeat since it had the round's entries. */
    boolean isConfirmed() {
        return awaitedHeartbeat != 0 && learner.confirmedRound() >= awaitedHeartbeat;
    }

    boolean hasReachedLog() {
        return roundsInTime > 0;
    }

    boolean isDone() {
        return roundsInTime >= ROUNDS;
    }

    private void begin() {
        target = log.lastIndex();
        beginNanos = env.now();
        awaitedHeartbeat = 0;
    }
}
