package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.state.Environment;

/**
 * Measures in rounds whether a learner keeps up (§4.2.1). A round ends when the learner has
 * responded and holds everything that was in the log when the round began. After several
 * consecutive rounds shorter than the election timeout, promoting it would delay no commit for
 * longer than that.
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

    CatchUp(Environment env, LogView log, Progress learner) {
        this.env = env;
        this.log = log;
        this.learner = learner;
        this.limitNanos = env.electionTimeoutNanos();
        begin();
    }

    /** Called once per heartbeat. */
    void advance() {
        boolean inTime = env.now() - beginNanos < limitNanos;
        if (!inTime) {
            roundsInTime = 0;
        }
        if (learner.match() >= target && learner.heardNanos() >= beginNanos) {
            roundsInTime += inTime ? 1 : 0;
            begin();
        }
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
    }
}
