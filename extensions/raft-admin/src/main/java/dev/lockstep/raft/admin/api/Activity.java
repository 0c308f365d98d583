package dev.lockstep.raft.admin.api;

import org.jspecify.annotations.Nullable;

/**
 * A node's load in the last complete second.
 *
 * @param atMillis the node's wall clock, in milliseconds since the Unix epoch
 * @param appliedPerSecond entries applied per second by all of its replicas
 * @param committedPerSecond the part of that rate in groups that it leads; the sum over nodes is
 *     the cluster's throughput
 * @param commitP50Millis the median time from append to commit, if it committed anything as leader
 * @param commitP99Millis the 99th percentile of that time
 */
public record Activity(
        long atMillis,
        double appliedPerSecond,
        double committedPerSecond,
        @Nullable Double commitP50Millis,
        @Nullable Double commitP99Millis) {}
