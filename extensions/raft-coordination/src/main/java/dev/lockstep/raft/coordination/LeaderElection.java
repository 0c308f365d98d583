package dev.lockstep.raft.coordination;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Elects one candidate at a time, in order of arrival and independently of the Raft leader.
 * Thread-safe.
 */
public interface LeaderElection {
    /**
     * Campaigns for one leadership. Cancel the future to withdraw; release the permit to resign.
     *
     * @param candidate the text that observers see, such as an address; at most 1,024 characters
     */
    CompletableFuture<Permit> campaign(String candidate);

    /**
     * Campaigns until the result is closed, queuing again whenever a leadership is lost or
     * released.
     *
     * @param elected receives each leadership on a callback thread, and may do the leader's work
     *     there while {@link Permit#isHeld}. Returning keeps the leadership, and throwing resigns.
     *     The candidate does not campaign again until the callback has returned
     */
    Candidate join(String candidate, Consumer<Permit> elected);

    /** Returns the current leader, by a linearizable read. */
    Optional<Leader> leader();

    /** Reads like {@link #leader} without blocking. */
    CompletableFuture<Optional<Leader>> leaderAsync();

    /**
     * Reports the current leader and then changes, in order, on a callback thread. An observer that
     * lags skips to the latest.
     */
    Observation observe(Consumer<Optional<Leader>> observer);

    /**
     * An elected candidate.
     *
     * @param candidate the text with which it campaigned
     * @param token the fencing token of this leadership
     */
    record Leader(String candidate, long token) {}

    /** A standing participant in an election. */
    interface Candidate extends AutoCloseable {
        /**
         * Returns the fencing token if this candidate is certain to lead now. Does not contact the
         * group.
         */
        OptionalLong token();

        /** Returns whether this candidate is certain to lead now. */
        default boolean isLeader() {
            return token().isPresent();
        }

        /**
         * Resigns or withdraws, without blocking. If another thread is running the candidate's
         * callback, its permit is lost at once, and the successor is elected when that callback has
         * returned.
         */
        @Override
        void close();
    }

    /** A registered observer. */
    interface Observation extends AutoCloseable {
        /** Stops the reports. */
        @Override
        void close();
    }
}
