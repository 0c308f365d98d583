package dev.lockstep.raft.spi;

import java.time.Duration;

/**
 * The consistency level of a read. At every level, a read sees the state after some prefix of the
 * committed log.
 *
 * <p>Freshness is guaranteed relative to the start of the read. Newer writes may be committed
 * before the caller receives the response.
 */
public sealed interface ReadLevel {
    /**
     * Sees every write acknowledged on any host before the read began (ReadIndex, §6.4 of the Raft
     * dissertation). Needs a round trip to a quorum. This is the default level.
     */
    ReadLevel LINEARIZABLE = new Linearizable();

    /**
     * Gives the guarantee of {@link #LINEARIZABLE}, provided that every host's monotonic clock
     * drifts by at most {@code clockDriftPpm}. If {@code leaseReads} is enabled on the leader and a
     * quorum, followers promise not to vote for a while, and the leader skips the quorum round trip
     * (§6.4.1). Without a valid lease, the read falls back to {@code LINEARIZABLE}.
     */
    ReadLevel LEASE = new Lease();

    /**
     * Sees what this replica has applied, which may be arbitrarily stale. Contacts no other host.
     */
    ReadLevel LOCAL = new Local();

    /**
     * Returns a level that sees the log up to at least the given index. The read waits, for at most
     * {@code proposalTimeout}, until this replica has applied that index, and needs no other host
     * after that.
     *
     * <p>A client that passes the highest {@link dev.lockstep.raft.model.Stamped} index that it has
     * received gets sequential consistency on any replica: it reads its own writes and never sees
     * an older state.
     *
     * @throws IllegalArgumentException if the index is negative
     */
    static ReadLevel sequential(long atLeastIndex) {
        return new Sequential(atLeastIndex);
    }

    /**
     * Returns a level that sees every write acknowledged more than {@code bound} before the read
     * began. If the replica obtained the leader's commit index recently enough, it reads locally.
     * Otherwise it asks again as for {@link #LINEARIZABLE}, with one request for all waiting reads.
     *
     * <p>The bound depends only on the rate of this host's monotonic clock. It can be exceeded if
     * the host is suspended while that clock is stopped.
     *
     * @throws IllegalArgumentException if the bound is negative or longer than 365 days
     */
    static ReadLevel boundedStaleness(Duration bound) {
        return new BoundedStaleness(bound);
    }

    /** The type of {@link #LINEARIZABLE}. */
    record Linearizable() implements ReadLevel {}

    /** The type of {@link #LEASE}. */
    record Lease() implements ReadLevel {}

    /** The type of {@link #LOCAL}. */
    record Local() implements ReadLevel {}

    /** The level returned by {@link #sequential}. */
    record Sequential(long atLeastIndex) implements ReadLevel {
        public Sequential {
            if (atLeastIndex < 0) {
                throw new IllegalArgumentException(
                        "atLeastIndex must not be negative: " + atLeastIndex);
            }
        }
    }

    /** The level returned by {@link #boundedStaleness}. */
    record BoundedStaleness(Duration bound) implements ReadLevel {
        private static final Duration MAX_BOUND = Duration.ofDays(365);

        public BoundedStaleness {
            if (bound.isNegative() || bound.compareTo(MAX_BOUND) > 0) {
                throw new IllegalArgumentException(
                        "bound must be between 0 and " + MAX_BOUND + ": " + bound);
            }
        }
    }
}
