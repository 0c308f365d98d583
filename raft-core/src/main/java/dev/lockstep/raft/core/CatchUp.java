package dev.lockstep.raft.core;

/**
 * Measures in rounds whether a learner keeps up (§4.2.1). A round ends when the learner has responded and holds everything that was in the log when the round began. After several consecutive rounds shorter than the election timeout, promoting it would delay no commit for longer than that.
 */
final class CatchUp {
    private static final int ROUNDS = 3;

    final Progress learner;
    private final long limitNanos;
    private long target;
    private long beginNanos;
    private int roundsInTime;

    CatchUp(Progress learner, RaftCore core) {
        this.learner = learner;
        this.limitNanos = core.options.electionTimeout().toNanos();
        begin(core);
    }

    /** Called once per heartbeat. */
    void advance(RaftCore core) {
        boolean inTime = core.now() - beginNanos < limitNanos;
        if (!inTime) {
            roundsInTime = 0;
        }
        if (learner.match() >= target && learner.heardNanos() >= beginNanos) {
            roundsInTime += inTime ? 1 : 0;
            begin(core);
        }
    }

    boolean isDone() {
        return roundsInTime >= ROUNDS;
    }

    private void begin(RaftCore core) {
        target = core.log.lastIndex();
        beginNanos = core.now();
    }
}
