package dev.lockstep.raft.runtime.options;

import static dev.lockstep.raft.runtime.options.OptionText.ofBytes;
import static dev.lockstep.raft.runtime.options.OptionText.ofDuration;

import dev.lockstep.raft.model.RaftOptions;
import java.time.Duration;

/**
 * Refuses unsafe changes with an {@link IllegalArgumentException}.
 *
 * <p>Election timeouts that change or differ between hosts cannot break a lease. A follower states
 * the duration of each promise, persists it first, and keeps the promise whatever its options
 * become; the leader counts only stated durations. A lease does depend on the two assumptions about
 * clocks, so these cannot become weaker than configured.
 */
public final class ChangeRules {
    /** A replica waits out the longest promise that it ever made at each start. */
    private static final Duration MAX_PROMISE = Duration.ofSeconds(10);

    private ChangeRules() {}

    /** Checks that the options in effect keep leases safe. */
    public static void checkLeases(RaftOptions configured, RaftOptions next) {
        if (next.leaseReads() && !configured.leaseReads()) {
            throw new IllegalArgumentException(
                    "lease-reads can be enabled only in the configuration, because a lease gives stale reads on a host"
                            + " that can be suspended; check the hosts, then set it there and"
                            + " restart them one at a time");
        }
        if (!next.leaseReads()) {
            return;
        }
        if (next.clockDriftPpm() < configured.clockDriftPpm()) {
            throw new IllegalArgumentException(
                    "clock-drift-ppm below the configured "
                            + configured.clockDriftPpm()
                            + " would let a read lease outlast the followers' promises; if the clocks are that"
                            + " accurate, lower it in the configuration");
        }
        Duration longest =
                configured.electionTimeout().compareTo(MAX_PROMISE) > 0
                        ? configured.electionTimeout()
                        : MAX_PROMISE;
        if (next.electionTimeout().compareTo(longest) > 0) {
            throw new IllegalArgumentException(
                    "with lease-reads, election-timeout can be at most "
                            + ofDuration(longest)
                            + ": a follower would promise not to vote for that long, and wait as long at every later"
                            + " start, even after a reset; set lease-reads=false in the same change");
        }
    }

    /** Checks that hosts can take a change one after another without starting elections. */
    public static void checkStep(RaftOptions now, RaftOptions next) {
        if (!tolerates(now, next)) {
            throw new IllegalArgumentException(
                    "heartbeat-interval "
                            + ofDuration(next.heartbeatInterval())
                            + " is above a third of the current election-timeout, "
                            + ofDuration(now.electionTimeout())
                            + ", so hosts that have not changed yet would start elections; raise election-timeout on"
                            + " all hosts first");
        }
        if (!tolerates(next, now)) {
            throw new IllegalArgumentException(
                    "election-timeout "
                            + ofDuration(next.electionTimeout())
                            + " is below three times the current heartbeat-interval, "
                            + ofDuration(now.heartbeatInterval())
                            + ", so a leader that has not changed yet would seem dead; lower heartbeat-interval on"
                            + " all hosts first");
        }
    }

    private static boolean tolerates(RaftOptions follower, RaftOptions leader) {
        return leader.heartbeatInterval().multipliedBy(3).compareTo(follower.electionTimeout())
                <= 0;
    }

    /** Checks that the heap can hold a budget, which can take twice its size. */
    public static void checkMemory(long configuredBytes, long nextBytes, long heapBytes) {
        long most = Math.max(configuredBytes, heapBytes / 2);
        if (nextBytes > most) {
            throw new IllegalArgumentException(
                    "memory-bytes can be at most "
                            + ofBytes(most)
                            + " on this heap, because the budget can take twice its size; restart the host with a"
                            + " larger heap");
        }
    }
}
