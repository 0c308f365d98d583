package dev.lockstep.raft.core.membership;

import dev.lockstep.raft.core.health.ReservedStalls;
import dev.lockstep.raft.core.log.LogView;
import dev.lockstep.raft.core.progress.HeartbeatRounds;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one learner may get a vote. Every promotion passes here. The learner must keep up
 * with the log, and the comparison of its state must have agreed or proved impossible. Otherwise a
 * deploy onto new hosts could replace all correct replicas before any was compared. A learner that
 * needs no comparison must have {@linkplain RestoreWait restored its state}. Only a caller of
 * {@code promote}, whose call would fail at its deadline, can end the wait.
 *
 * <p>A new replica asks for its comparison itself, so the leader normally only reads the result. A
 * learner that {@linkplain Progress#saysCleared says that it is cleared} was cleared by an earlier
 * leader, or needs no comparison. The leader starts a comparison for any other learner that does
 * not ask.
 *
 * <p>Time is counted in heartbeats, so that pauses and quiescence do not end a wait.
 */
final class PromotionGate {
    /** A learner that waits asks once per election timeout. */
    static final int QUIET_TIMEOUTS = 2;

    /** The longest pause with which a replica asks for another comparison. */
    static final int RETRY_TIMEOUTS = 16;

    /** The wait for the last voter's hash, as for a replica's readiness. */
    private static final int VOTER_TIMEOUTS = 60;

    /** Bounds the wait for a hash that never ends, which looks like a slow one. */
    static final int MAX_TIMEOUTS = 600;

    /** The exported name covers both waits. */
    static final PromotionWait RESTORING_OR_COMPARING = PromotionWait.COMPARING;

    final Progress learner;
    private final Environment env;
    private final Reconfiguration.Leadership leader;
    private final CatchUp catchUp;
    private final RestoreWait restore;
    private boolean isWanted;
    private long reportedIndex;

    /** How long the leader's log has been too full for a comparison. */
    private long fullNanos;

    /** Whether any process of the learner has differed since it last agreed. */
    private boolean hasDiffered;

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
        long undecidedNanos;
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
        this.restore = new RestoreWait(env, log, leader, learner);
    }

    /** Returns why the learner must not be promoted now, or null. */
    @Nullable PromotionWait reasonToWait() {
        if (learner.differs()
                || (evidence.result == Standing.DIFFERS
                        && (!isExempt() || leader.comparison().hasVerdictOn(learner.replica)))) {
            return PromotionWait.DIFFERS;
        }
        if (!catchUp.isDone()) {
            return PromotionWait.CATCHING_UP;
        }
        if (learner.replica.isWitness()) {
            return null;
        }
        boolean isPossible = fullNanos <= RETRY_TIMEOUTS * env.electionTimeoutNanos();
        boolean waits =
                needsComparison()
                        ? isPossible && evidence.result == Standing.PENDING
                        : restore.isPending(reportedIndex);
        return waits ? RESTORING_OR_COMPARING : null;
    }

    private boolean isExempt() {
        return evidence.saysCleared && !evidence.hasAsked;
    }

    private boolean needsComparison() {
        return !isExempt() && leader.comparesLearners();
    }

    boolean hasDiffered() {
        return hasDiffered;
    }

    private Standing standingSoFar() {
        return leader.comparison().standingSoFar(learner.replica, evidence.afterIndex);
    }

    /**
     * Records that a caller waits to promote the learner. A mere read replica causes no
     * comparisons.
     */
    void onWanted() {
        isWanted = true;
    }

    void onHeartbeat() {
        catchUp.advance();
        fullNanos = leader.canCompare() ? 0 : fullNanos + env.heartbeatNanos();
        restore.onHeartbeat(catchUp.isDone());
        if (!isWanted || reasonToWait() != RESTORING_OR_COMPARING) {
            return;
        }
        if (!needsComparison()) {
            restore.keepWaiting();
            return;
        }
        review(); // a voter may have failed meanwhile
        // The time of a restore does not count, because no hash can precede its end.
        boolean isRestoring =
                reportedIndex <= evidence.afterIndex
                        && learner.isStalledFor(ReservedStalls.unknownLengthNanos(env));
        if (reasonToWait() == RESTORING_OR_COMPARING && !isRestoring) {
            keepWaiting();
        }
    }

    /**
     * Follows a response of the learner, and returns whether to send it a heartbeat now. Only a
     * learner that is cleared and has no stall ends a round early, so that none votes sooner than
     * it can serve.
     */
    boolean advanceEarly(HeartbeatRounds heartbeats) {
        if (catchUp.isConfirmed()
                && learner.saysCleared()
                && !learner.isStalledFor(ReservedStalls.unknownLengthNanos(env))) {
            catchUp.advance();
        }
        return catchUp.requestConfirmation(heartbeats);
    }

    private void keepWaiting() {
        long timeout = env.electionTimeoutNanos();
        evidence.waitedNanos += env.heartbeatNanos();
        long waited = evidence.waitedNanos;
        long quiet = waited - evidence.askedAtNanos;
        Standing soFar = standingSoFar();
        evidence.undecidedNanos += soFar == Standing.PENDING ? 0 : env.heartbeatNanos();
        if (evidence.undecidedNanos > VOTER_TIMEOUTS * timeout || waited > MAX_TIMEOUTS * timeout) {
            evidence.result = soFar == Standing.DIFFERS ? soFar : Standing.UNCOMPARED;
        } else if (quiet > QUIET_TIMEOUTS * timeout
                && waited >= evidence.nextRequestNanos
                && leader.canCompare()) {
            leader.onCompareUrgently(Long.MAX_VALUE, true);
            evidence.nextRequestNanos = 2 * waited + RETRY_TIMEOUTS * timeout;
        }
    }

    /** Follows a report of any member. */
    void onReport(ReplicaId from, long index) {
        if (from.equals(learner.replica)) {
            reportedIndex = Math.max(reportedIndex, index);
        }
        review();
    }

    private void review() {
        Standing latest =
                leader.comparison().standingOfLearner(learner.replica, evidence.afterIndex);
        hasDiffered |= latest == Standing.DIFFERS || standingSoFar() == Standing.DIFFERS;
        hasDiffered &= latest != Standing.CLEARED;
        // As for the replica itself, only an agreement ends a difference.
        if (latest == Standing.CLEARED
                || (latest != Standing.PENDING && evidence.result != Standing.DIFFERS)) {
            evidence.result = latest;
        }
    }

    /** Records that the learner waits for its standing. */
    void onAsked(long afterIndex) {
        if (afterIndex != evidence.afterIndex) {
            evidence = new Evidence(afterIndex);
            review();
        }
        evidence.hasAsked = true;
        evidence.askedAtNanos = evidence.waitedNanos;
    }

    void onHeartbeatReply() {
        if (evidence.saysCleared && !learner.saysCleared()) {
            onConnected(); // the replica was reopened, or has found a difference
        }
        // A learner that has yet to receive the log may not know that it needs a comparison.
        evidence.saysCleared = learner.saysCleared() && catchUp.hasReachedLog();
    }

    /** Discards the evidence, because the learner may have restarted on another release. */
    void onConnected() {
        evidence = new Evidence(reportedIndex);
        restore.onHeartbeat(false);
    }
}
