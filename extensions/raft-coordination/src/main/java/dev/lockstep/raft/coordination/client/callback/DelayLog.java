package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.model.LogText;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns of callbacks that wait long for others, however short each of those is. Thread-safe. */
final class DelayLog {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

    /** The default of {@code staleAfter}: a client with such a delay counts as suspended. */
    private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Such a delay makes calls miss a short deadline. It is logged only as the first warning. */
    private static final long FIRST_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A wait of any length can span one tick. */
    static final long MIN_DELAY_NANOS = 2 * Callbacks.TICK_NANOS;

    private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private long limitNanos;

    /** The number of permits that callbacks hold or are about to receive, by maximum hold time. */
    private final NavigableMap<Long, Integer> holds = new TreeMap<>();

    private @Nullable CallbackSource late;
    private long lateNanos;
    private @Nullable Long warnedNanos;

    /**
     * Creates the log. An application that has chosen its policy hears only of delays that endanger
     * a lock.
     */
    DelayLog(OverlapPolicy policy) {
        limitNanos = policy.isDefault() ? FIRST_LIMIT_NANOS : Long.MAX_VALUE;
    }

    synchronized void countHolds(long maxHoldNanos, int change) {
        holds.merge(maxHoldNanos, change, Integer::sum);
        holds.remove(maxHoldNanos, 0);
    }

    /** Notes a wait for the next {@link #report}. */
    synchronized void waited(CallbackSource source, long nanos) {
        if (nanos >= MIN_DELAY_NANOS
                && (nanos >= limitNanos || (!holds.isEmpty() && nanos >= holds.firstKey() / 2))) {
            late = source;
            lateNanos = nanos;
        }
    }

    void report(long nowNanos) {
        CallbackSource source;
        long nanos;
        synchronized (this) {
            source = late;
            nanos = lateNanos;
            late = null;
            if (source == null || (warnedNanos != null && nowNanos - warnedNanos < REPEAT_NANOS)) {
                return;
            }
            warnedNanos = nowNanos;
            limitNanos = Math.max(limitNanos, LIMIT_NANOS);
        }
        LOG.warn(
                "A callback of {} has waited {} ms for other callbacks, which run one at a time."
                        + " Results and events arrive late, and the hold time of a lock runs meanwhile. {}",
                LogText.escape(source.name),
                TimeUnit.NANOSECONDS.toMillis(nanos),
                Callbacks.DELAY_ADVICE);
    }
}
