package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.RaftGroup;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.ClockProvider;
import org.jspecify.annotations.Nullable;

/** Compares ShedLock's clock with the group's log time. Thread-safe. */
final class LogTime {
    /** The offset of which a host warns. Clocks that are closer count as synchronized. */
    private static final Duration TOLERANCE = Duration.ofSeconds(1);

    private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Supplier<Instant> log;
    private volatile @Nullable Reading latest;

    /** The log had this time at some point between two readings of the monotonic clock. */
    private record Reading(Instant time, long askedNanos, long answeredNanos) {
        Instant earliestNow() {
            return time.plusNanos(System.nanoTime() - answeredNanos);
        }

        Duration offset() {
            Duration least = Duration.between(ClockProvider.now(), earliestNow());
            Duration most = least.plusNanos(answeredNanos - askedNanos);
            return least.compareTo(TOLERANCE) > 0 || most.negated().compareTo(TOLERANCE) > 0
                    ? least
                    : Duration.ZERO;
        }

        boolean isRecent() {
            long ageNanos = System.nanoTime() - answeredNanos;
            return ageNanos < MAX_AGE_NANOS && answeredNanos - askedNanos < TOLERANCE.toNanos();
        }
    }

    LogTime(Supplier<Instant> log) {
        this.log = log;
    }

    /**
     * Asks the local replica, or else a rate limiter, whose response alone tells a remote client
     * the log time. {@code CoordinationPolicy} admits this very request.
     */
    static LogTime of(Coordination coordination) {
        if (coordination.group() instanceof RaftGroup replica) {
            return new LogTime(() -> Instant.ofEpochMilli(replica.logTimeMillis()));
        }
        return new LogTime(
                () ->
                        Instant.ofEpochMilli(
                                coordination
                                        .rateLimiter(
                                                "lockstep/log-time", 1, 1, Duration.ofMillis(1))
                                        .attempt(1)
                                        .logTimeMillis()));
    }

    /** Returns the log time minus this instance's clock, or zero if they are synchronized. */
    Duration offset() {
        Reading known = latest;
        return known != null && known.isRecent() && known.offset().isZero()
                ? Duration.ZERO
                : read().offset();
    }

    /** Returns a time that the log has reached. */
    Instant now() {
        return read().earliestNow();
    }

    /** If the quota of rate limiters refuses the request, the last reading still counts. */
    private Reading read() {
        long askedNanos = System.nanoTime();
        try {
            Reading reading = new Reading(log.get(), askedNanos, System.nanoTime());
            latest = reading;
            return reading;
        } catch (NotDone e) {
            Reading known = latest;
            if (e.reason() != NotDone.Reason.REFUSED) {
                throw e;
            } else if (known == null) {
                throw new NotDone(
                        e.reason(),
                        "the log time is unknown. Let the authorizer admit the rate limiter"
                                + " 'lockstep/log-time', and keep the quota of rate limiters from"
                                + " filling: "
                                + e.getMessage());
            }
            return known;
        }
    }
}
