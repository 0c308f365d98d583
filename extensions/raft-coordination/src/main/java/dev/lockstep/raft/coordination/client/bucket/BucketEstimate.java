package dev.lockstep.raft.coordination.client.bucket;

import dev.lockstep.raft.coordination.state.data.BucketFormat.Outcome;
import dev.lockstep.raft.coordination.state.data.RateLimit;

/**
 * Predicts a bucket's level from the latest response, assuming that no other client takes tokens.
 * It only decides when to ask: the group alone grants tokens. Reservations make the level negative.
 */
final class BucketEstimate {
    private static final double NANOS_PER_MILLI = 1e6;

    private final double capacity;
    private final double tokensPerMilli;
    private final double tokensPerUnit;
    private double level;
    private long logTimeMillis;
    private long atNanos;

    /** Starts with a bucket that is assumed to be full. */
    BucketEstimate(RateLimit limit, long nowNanos) {
        capacity = limit.capacity();
        tokensPerUnit = 1.0 / limit.periodMillis();
        tokensPerMilli = limit.refill() * tokensPerUnit;
        level = capacity;
        atNanos = nowNanos;
    }

    /** Records a response, and the local time that corresponds to its log time. */
    void update(Outcome outcome, int tokens, long localNanos) {
        if (outcome.logTimeMillis() < logTimeMillis) {
            return;
        }
        if (outcome.waitMillis() == 0) {
            // The response has whole tokens only, so the fraction comes from the prediction.
            double predicted = levelAtLogTime(outcome.logTimeMillis()) - tokens;
            level = Math.max(outcome.remaining(), Math.min(outcome.remaining() + 1.0, predicted));
        } else if (outcome.reservation() != 0) {
            level = -outcome.debtUnits() * tokensPerUnit;
        } else {
            level = tokens - outcome.waitMillis() * tokensPerMilli;
            if (outcome.remaining() > 0 || !showsReservations(outcome, tokens)) {
                level = Math.max(level, outcome.remaining());
            }
        }
        logTimeMillis = outcome.logTimeMillis();
        atNanos = localNanos;
    }

    /** Returns whether a response reports a longer wait than an empty bucket would. */
    boolean showsReservations(Outcome outcome, int tokens) {
        return outcome.waitMillis() - 1 > tokens / tokensPerMilli;
    }

    /** Returns whether a denial contradicts the prediction, so that others have taken tokens. */
    boolean showsCompetition(Outcome denial, int tokens) {
        return levelAtLogTime(denial.logTimeMillis() - 1) >= tokens;
    }

    void refund(long units) {
        level = Math.min(capacity, level + units * tokensPerUnit);
    }

    /** Returns the time until the bucket has refilled this many tokens, taken as they come. */
    double nanosUntil(long tokens, long nowNanos) {
        return nanosToRefill(tokens - levelAt(nowNanos));
    }

    /** Returns that time if all reservations were cancelled. */
    double leastNanosUntil(int tokens, long nowNanos) {
        return nanosToRefill(tokens - Math.max(0, levelAt(nowNanos)));
    }

    double nanosToRefillUnits(long units) {
        return nanosToRefill(units * tokensPerUnit);
    }

    private double nanosToRefill(double tokens) {
        return Math.max(0, tokens) / tokensPerMilli * NANOS_PER_MILLI;
    }

    private double levelAt(long nowNanos) {
        return levelAfter((nowNanos - atNanos) / NANOS_PER_MILLI);
    }

    private double levelAtLogTime(long millis) {
        return levelAfter((double) (millis - logTimeMillis));
    }

    private double levelAfter(double millis) {
        return Math.min(capacity, level + millis * tokensPerMilli);
    }
}
