package dev.lockstep.raft.runtime.time;

import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.model.NodeId;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * A replica's log time: a base plus the monotonic time since the replica was opened. A step of the
 * wall clock therefore does not move it, and it runs on every replica while the group is idle.
 *
 * <p>The base starts as an estimate from the wall clock. It is <em>confirmed</em> when the replica
 * takes the time of a confirmed peer, or leads. If no peer is confirmed, because all have
 * restarted, the median of their estimates is used.
 *
 * <p>{@link #millisAt} is thread-safe. All other methods are confined to the core loop.
 */
public final class LogClock {
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** A leader moves 1 ms towards its wall clock per period, which outpaces ordinary drift. */
    private static final long SLEW_PERIOD_MILLIS = 1_000;

    /** Bounds the correction after quiescence, of which the followers know nothing yet. */
    private static final long MAX_SLEW_MILLIS = 100;

    private final long openedNanos;
    private final long estimatedBase;
    private volatile long base;

    /** The lowest base that is consistent with the timestamps seen so far. */
    private long minimumBase;

    private Map<NodeId, Long> peerEstimates = Map.of();
    private boolean confirmed;
    private long slewedAtMillis;

    /**
     * Creates an unconfirmed clock.
     *
     * @param newestMillis the highest timestamp in the log, or 0 if it is empty
     */
    public LogClock(long nowNanos, long wallMillis, long newestMillis) {
        openedNanos = nowNanos;
        minimumBase = newestMillis;
        estimatedBase = Math.max(wallMillis, newestMillis);
        base = estimatedBase;
    }

    /** Returns the log time at a reading of the monotonic clock. */
    public long millisAt(long nowNanos) {
        return base + elapsedMillis(nowNanos);
    }

    private long elapsedMillis(long nowNanos) {
        return (nowNanos - openedNanos) / NANOS_PER_MILLI;
    }

    /** Raises the time to the log's highest timestamp, which cannot lie in the future. */
    void observe(long nowNanos, long newestMillis) {
        long implied = newestMillis - elapsedMillis(nowNanos);
        minimumBase = Math.max(minimumBase, implied);
        if (implied > base) {
            base = implied;
        }
    }

    /** Confirms the time, since a leader defines it, and slews it towards the wall clock. */
    void lead(long nowNanos, long wallMillis) {
        confirm();
        long periods = (elapsedMillis(nowNanos) - slewedAtMillis) / SLEW_PERIOD_MILLIS;
        if (periods > 0) {
            slewedAtMillis += periods * SLEW_PERIOD_MILLIS;
            long limit = Math.min(periods, MAX_SLEW_MILLIS);
            long current = base;
            base = current + Math.max(-limit, Math.min(limit, wallMillis - millisAt(nowNanos)));
        }
    }

    /** Records that this replica does not lead, so that no slew accrues. */
    void follow(long nowNanos) {
        slewedAtMillis = elapsedMillis(nowNanos);
    }

    /** An unconfirmed replica reports its own estimate, so that each clock counts only once. */
    LogTimeReply reply(long sentNanos, long nowNanos) {
        long reported = confirmed ? base : estimatedBase;
        return new LogTimeReply(sentNanos, reported + elapsedMillis(nowNanos), confirmed);
    }

    /**
     * Adjusts the time by a peer's reply.
     *
     * @param fromLeader whether the peer is the current leader; no other peer can set a confirmed
     *     clock back
     * @return whether the reply was valid and carried a confirmed time
     */
    boolean adjust(NodeId peer, boolean fromLeader, LogTimeReply reply, long nowNanos) {
        if (reply.sentNanos() - openedNanos < 0 || nowNanos - reply.sentNanos() < 0) {
            return false; // requested before a restart
        }
        // The peer read its clock at some point during the round trip.
        long earliest = reply.millis() - elapsedMillis(nowNanos);
        long latest = reply.millis() - elapsedMillis(reply.sentNanos());
        if (!reply.confirmed()) {
            if (!confirmed) {
                addEstimate(peer, nearest(estimatedBase, earliest, latest));
            }
            return false;
        }
        if (base < earliest) {
            base = earliest;
        } else if (base > latest && (fromLeader || !confirmed)) {
            base = nearest(base, earliest, latest);
        }
        confirm();
        return true;
    }

    /**
     * Returns the base within a reply's bounds that is nearest to the local one, so that a slow
     * reply does not move a correct clock. A clock that is far off says nothing, and the earliest
     * time expires nothing early.
     */
    private static long nearest(long local, long earliest, long latest) {
        return local - latest > latest - earliest
                ? earliest
                : Math.max(earliest, Math.min(local, latest));
    }

    private void addEstimate(NodeId peer, long peerBase) {
        peerEstimates = new TreeMap<>(peerEstimates);
        peerEstimates.put(peer, peerBase);
        long[] sorted =
                LongStream.concat(
                                LongStream.of(estimatedBase),
                                peerEstimates.values().stream().mapToLong(Long::longValue))
                        .sorted()
                        .toArray();
        // Of two middle values, the earlier expires nothing early. A new group has nothing to
        // expire and takes the later, since a log that is behind jumps when all hosts restart.
        int middle = minimumBase == 0 ? sorted.length / 2 : (sorted.length - 1) / 2;
        base = Math.max(minimumBase, sorted[middle]);
    }

    private void confirm() {
        if (!confirmed) {
            confirmed = true;
            peerEstimates = Map.of();
        }
    }
}
