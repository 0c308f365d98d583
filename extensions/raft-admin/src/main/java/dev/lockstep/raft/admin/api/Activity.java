package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's load in the last complete second.
 *
 * @param atMillis the node's wall clock, in milliseconds since the Unix epoch
 * @param appliedPerSecond entries applied per second by all of its replicas
 * @param committedPerSecond new entries committed per second in the groups that it leads; the sum
 *     over nodes is the cluster's throughput
 * @param commitP50Millis the median time from append to commit, if it committed anything as leader
 * @param commitP99Millis the 99th percentile of that time
 * @param recent the last few complete seconds, newest first, so that a reader that polls misses
 *     none
 */
public record Activity(
        long atMillis,
        double appliedPerSecond,
        double committedPerSecond,
        @Nullable Double commitP50Millis,
        @Nullable Double commitP99Millis,
        List<Second> recent) {
    /**
     * A node's commits in one second.
     *
     * @param number counts the seconds from an origin that changes when the node restarts
     * @param committed the number of new entries committed
     * @param commitP50Millis the median time from append to commit, if there was a commit
     * @param commitP99Millis the 99th percentile of that time
     * @since 0.11
     */
    public record Second(
            long number,
            long committed,
            @Nullable Double commitP50Millis,
            @Nullable Double commitP99Millis) {}
}
