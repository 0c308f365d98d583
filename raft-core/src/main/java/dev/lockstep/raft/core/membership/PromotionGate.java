package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one learner may get a vote. Every promotion passes here. The learner must keep up
 * with the log, and the comparison of its state must have agreed or proved impossible. Otherwise a
 * deploy onto new hosts could replace all correct replicas before any was compared.
 *
 * <p>A new replica asks for its comparison itself, so the leader normally only reads the result. A
 * learner reports priority 0 until it is cleared, so one with a higher priority was cleared by an
 * earlier leader, needs no comparison, or predates 0.6. The leader starts a comparison for any
 * other learner that does not ask.
 *
 * <p>Time is counted in heartbeats, so that pauses and quiescence do not end a wait.
 */
final class PromotionGate {
    /** A learner that waits asks once per election timeout. */
    private static final int QUIET_TIMEOUTS = 2;

    /** The longest pause with which a replica asks for another comparison. */
    private static final int RETRY_TIMEOUTS = 16;

    /** The wait for the voters' hashes after the learner's own, as for its readiness. */
    private static final int VOTER_TIMEOUTS = 60;

    /** Bounds the wait for a hash that never ends, which looks like a slow one. */
    private static final int MAX_TIMEOUTS = 600;

    final Progress learner;
    private final Environment env;
    private final Reconfiguration.Leadership leader;
    private final CatchUp catchUp;
    private long reportedIndex;
    private Evidence evidence = new Evidence(0);

    /** What is known about the learner's current process. */
    private static final class Evidence {
        /** Reports up to this index may be from an earlier process. */
        final long afterIndex;

        Standing result = Standing.PENDING;
        boolean hasAsked;
        boolean saysCleared;
        long waitedNanos;
        long askedAtNanos;
        long hashedAtNanos = Long.MAX_VALUE;
        long comparableAtNanos;
        long nextRequestNanos;

        Evidence(long afterIndex) {
            this.afterIndex = afterIndex;
        }
    }

    PromotionGate(
            Environment env, LogView log, Reconfiguration.Leadership leader, Progress learner) {
        this.env = env;
        this.leader = leader;
        this.learner = learner;
        this.catchUp = new CatchUp(env, log, learner);
    }

    /** Returns why the learner must not be promoted now, or null. */
    @Nullable PromotionWait reasonToWait() {
        boolean isExempt = evidence.saysCleared && !evidence.hasAsked;
        if (learner.differs()
                || (evidence.result == Standing.DIFFERS
                        && (!isExempt || leader.comparison().hasVerdictOn(learner.replica)))) {
            return PromotionWait.DIFFERS;
        }
        if (!catchUp.isDone()) {
            return PromotionWait.CATCHING_UP;
        }
        boolean isNeeded = !isExempt && !learner.replica.isWitness() && leader.comparesLearners();
        return isNeeded && evidence.result == Standing.PENDING ? PromotionWait.COMPARING : null;
    }

    void onHeartbeat() {
        catchUp.advance();
        if (reasonToWait() == PromotionWait.COMPARING) {
            review(); // a voter may have failed meanwhile
        }
        // The time of a restore does not count, because no hash can precede its end.
        boolean isRestoring =
                reportedIndex <= evidence.afterIndex
                        && learner.isStalledFor(env.electionTimeoutNanos());
        if (reasonToWait() == PromotionWait.COMPARING && !isRestoring) {
            keepWaiting();
        }
    }

    private void keepWaiting() {
        long timeout = env.electionTimeoutNanos();
        evidence.waitedNanos += env.heartbeatNanos();
        long waited = evidence.waitedNanos;
        long quiet = waited - evidence.askedAtNanos;
        if (leader.canCompare()) {
            evidence.comparableAtNanos = waited;
        }
        boolean staysFull = waited - evidence.comparableAtNanos > RETRY_TIMEOUTS * timeout;
        boolean lacksVoters = waited - evidence.hashedAtNanos > VOTER_TIMEOUTS * timeout;
        if (staysFull || lacksVoters || waited > MAX_TIMEOUTS * timeout) {
            evidence.result = Standing.UNCOMPARED;
        } else if (quiet > QUIET_TIMEOUTS * timeout
                && waited >= evidence.nextRequestNanos
                && leader.canCompare()) {
            evidence.nextRequestNanos = waited + RETRY_TIMEOUTS * timeout;
            leader.onCompareUrgently(Long.MAX_VALUE, true);
        }
    }

    /** Follows a report of any member. */
    void onReport(ReplicaId from, long index) {
        if (from.equals(learner.replica)) {
            reportedIndex = Math.max(reportedIndex, index);
            if (index == leader.comparison().urgentIndex()) {
                evidence.hashedAtNanos = Math.min(evidence.hashedAtNanos, evidence.waitedNanos);
            }
        }
        review();
    }

    private void review() {
        Standing latest =
                leader.comparison().standingOfLearner(learner.replica, evidence.afterIndex);
        // As for the replica itself, only an agreement ends a difference.
        if (latest == Standing.CLEARED
                || (latest != Standing.PENDING && evidence.result != Standing.DIFFERS)) {
            evidence.result = latest;
        }
    }

    /** Records that the learner waits for its standing. */
    void onAsked() {
        evidence.hasAsked = true;
        evidence.askedAtNanos = evidence.waitedNanos;
    }

    void onHeartbeatReply() {
        // Version 0.6 lowers its priority only once it has received a command.
        evidence.saysCleared = learner.priority() > 0 && catchUp.hasReachedLog();
    }

    /** Discards the evidence, because the learner may have restarted on another release. */
    void onConnected() {
        evidence = new Evidence(reportedIndex);
    }
}
