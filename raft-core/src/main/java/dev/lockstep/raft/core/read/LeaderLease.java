package dev.lockstep.raft.core.read;

import dev.lockstep.raft.core.event.Lease;
import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.message.HeartbeatReply;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a leader's lease (§6.4.1). A follower that responds to a heartbeat promises not to vote
 * for a period that starts when it receives the heartbeat. The leader counts that period from when
 * the round was first sent, never from the response, and shortens it for clock drift: with a rate
 * error of ρ on each clock, a promise of {@code p} covers {@code p (1 - ρ) / (1 + ρ)} on the
 * leader's clock.
 *
 * <p>Wall time is used only to detect a clock jump, which voids all promises so far.
 */
public final class LeaderLease {
    /** The maximum age of the baseline against which the two clocks are compared. */
    private static final long BASELINE_NANOS = 10_000_000_000L;

    private static final double MILLION = 1e6;

    private final Environment env;
    private final ProgressTracker followers;
    private final ReadQueue reads;

    /** When each round was first sent. Rounds sent in quick succession share a mark. */
    private final ArrayDeque<Mark> marks = new ArrayDeque<>(1);

    private boolean revoked;
    private boolean clocksKnown;
    private long baselineNanos;
    private long baselineOffset;

    private record Mark(long round, long sentNanos) {}

    public LeaderLease(Environment env, ProgressTracker followers, ReadQueue reads) {
        this.env = env;
        this.followers = followers;
        this.reads = reads;
    }

    /**
     * Disables the lease for the rest of this term, because another replica was asked to campaign.
     */
    public void revoke() {
        revoked = true;
    }

    /** Starts a round before each periodic heartbeat, so that the responses extend the lease. */
    public void onHeartbeat() {
        if (env.options().leaseReads()) {
            watchClocks();
            reads.nextRound();
        }
    }

    /**
     * Records that heartbeats of the latest round are being sent, possibly not for the first time.
     */
    public void sent() {
        long round = reads.round();
        long nowNanos = env.now();
        Mark last = marks.peekLast();
        boolean covered =
                last != null
                        && (last.round() == round
                                || nowNanos - last.sentNanos() < env.heartbeatNanos() / 8);
        if (env.options().leaseReads() && !covered) {
            marks.addLast(new Mark(round, nowNanos));
            while (nowNanos - marks.getFirst().sentNanos() > 2 * env.electionTimeoutNanos()) {
                marks.removeFirst();
            }
        }
    }

    /** Records the promise in a heartbeat response. */
    public void promised(Progress follower, HeartbeatReply reply) {
        follower.promised(promisedUntil(reply.round(), reply.promiseNanos()));
    }

    /**
     * Returns when a promise for this round expires on the leader's clock, or {@link
     * Progress#NEVER} if there is none or the round is too old.
     */
    private long promisedUntil(long round, long promiseNanos) {
        if (promiseNanos > 0) {
            for (Iterator<Mark> newestFirst = marks.descendingIterator(); newestFirst.hasNext(); ) {
                Mark mark = newestFirst.next();
                if (mark.round() <= round) {
                    return mark.sentNanos() + shortened(promiseNanos);
                }
            }
        }
        return Progress.NEVER;
    }

    private long shortened(long promiseNanos) {
        int driftPpm = env.options().clockDriftPpm();
        return (long) (promiseNanos * ((MILLION - driftPpm) / (MILLION + driftPpm))) - 1;
    }

    /**
     * After a clock jump, voids all promises, including future responses to rounds already sent.
     */
    private void watchClocks() {
        if (clockJumped()) {
            marks.clear();
            followers.forEach(Progress::forgetPromise);
            reads.nextRound();
        }
    }

    private boolean clockJumped() {
        long nowNanos = env.now();
        long offset = Lease.offset(nowNanos, env.wallMillis());
        int driftPpm = env.options().clockDriftPpm();
        long elapsed = nowNanos - baselineNanos;
        double allowed = Lease.CLOCK_SLACK_NANOS + 2 * driftPpm / MILLION * elapsed;
        boolean jumped = clocksKnown && Math.abs(offset - baselineOffset) > allowed;
        if (jumped || !clocksKnown || elapsed > BASELINE_NANOS) {
            clocksKnown = true;
            baselineNanos = nowNanos;
            baselineOffset = offset;
        }
        return jumped;
    }

    /** Returns the lease that a quorum's promises currently give, or null. */
    @Nullable Lease lease() {
        if (!env.options().leaseReads() || revoked) {
            return null;
        }
        watchClocks();
        long own = env.now() + env.electionTimeoutNanos();
        long until = followers.reached(own, Progress::promisedUntilNanos);
        if (until == Progress.NEVER) {
            return null;
        }
        Lease lease = new Lease(until, Lease.offset(env.now(), env.wallMillis()));
        return lease.holds(env.now(), env.wallMillis()) ? lease : null;
    }
}
