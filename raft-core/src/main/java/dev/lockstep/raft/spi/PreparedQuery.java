package dev.lockstep.raft.spi;

/**
 * A query bound to the state at the time of a {@link StateMachine#prepareQuery} call. Another
 * thread runs it later, at most once, concurrently with other queries and with every method of the
 * state machine, including {@code restore}. It must therefore not read data that the state machine
 * modifies.
 *
 * @param <R> the type of the result
 */
@FunctionalInterface
public interface PreparedQuery<R> {
    /**
     * Computes the result from the captured state. It may block, and is not interrupted when the
     * read times out or the group closes.
     *
     * @throws Exception to fail this read with {@code QUERY_FAILED}
     */
    R run() throws Exception;

    /**
     * Releases resources, such as a database read view. Called once, on any thread, after {@link
     * #run} or instead of it, and before {@code RaftGroup.stopped()} succeeds. An exception is
     * logged.
     */
    default void close() {}
}
