package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Lease;
import dev.lockstep.raft.message.HeartbeatReply;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a leader's lease (§6.4.1). A follower that responds to a heartbeat promises not to vote for a period that starts when it receives the heartbeat. The leader counts that period from when the round was first sent, never from the response, and shortens it for clock drift: with a rate error of ρ on each clock, a promise of {@code p} covers {@code p (1 - ρ) / (1 + ρ)} on the leader's clock.
 *
 * <p>Wall time is used only to detect a clock jump, which voids all promises so far.
 */
final class LeaseKeeper {
    /**
     * The value of {@link #promisedUntilNanos()} when there is no lease promise.
     */
    static final long NEVER = Long.MIN_VALUE;

    /**
     * The maximum age of the baseline against which the two clocks are compared.
     */
    private static final long BASELINE_NANOS = 10_000_000_000L;

    private static final double MILLION = 1e6;

    private final RaftCore core;
    private final Followers followers;
    private final ReadQueue reads;

    /**
     * When each round was first sent. Rounds sent in quick succession share a mark.
     */
    private final ArrayDeque<Mark> marks = new ArrayDeque<>(1);

    private boolean revoked;
    private boolean clocksKnown;
    private long baselineNanos;
    private long baselineOffset;

    private record Mark(long round, long sentNanos) {}

    LeaseKeeper(RaftCore core, Followers followers, ReadQueue reads) {
        this.core = core;
        this.followers = followers;
        this.reads = reads;
    }

    /**
     * Disables the lease for the rest of this term, because another replica was asked to campaign.
     */
    void revoke() {
        revoked = true;
    }

    /**
     * Starts a round before each periodic heartbeat, so that the responses extend the lease.
     */
    void onHeartbeat() {
        if (core.options.leaseReads()) {
            watchClocks();
            reads.nextRound();
        }
    }

    /**
     * Records that heartbeats of the latest round are being sent, possibly not for the first time.
     */
    void sent() {
        long round = reads.round();
        long nowNanos = core.now();
        Mark last = marks.peekLast();
        boolean covered =
                last != null
                        && (last.round() == round
                                || nowNanos - last.sentNanos()
                                        < core.options.heartbeatInterval().toNanos() / 8);
        if (core.options.leaseReads() && !covered) {
            marks.addLast(new Mark(round, nowNanos));
            while (nowNanos - marks.getFirst().sentNanos()
                    > 2 * core.options.electionTimeout().toNanos()) {
                marks.removeFirst();
            }
        }
    }

    /**
     * Records the promise in a heartbeat response.
     */
    void promised(Progress follower, HeartbeatReply reply) {
        follower.promised(promisedUntil(reply.round(), reply.promiseNanos()));
    }

    /**
     * Returns when a promise for this round expires on the leader's clock, or {@link Progress#NEVER} if there is none or the round is too old.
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
        return NEVER;
    }

    private long shortened(long promiseNanos) {
        int driftPpm = core.options.clockDriftPpm();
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
        long nowNanos = core.now();
        long offset = Lease.offset(nowNanos, core.wallMillis());
        int driftPpm = core.options.clockDriftPpm();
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

    /**
     * Returns the lease that a quorum's promises currently give, or null.
     */
    @Nullable Lease lease() {
        if (!core.options.leaseReads() || revoked) {
            return null;
        }
        watchClocks();
        long own = core.now() + core.options.electionTimeout().toNanos();
        long until = followers.reached(own, Progress::promisedUntilNanos);
        if (until == NEVER) {
            return null;
        }
        Lease lease = new Lease(until, Lease.offset(core.now(), core.wallMillis()));
        return lease.holds(core.now(), core.wallMillis()) ? lease : null;
    }
}
