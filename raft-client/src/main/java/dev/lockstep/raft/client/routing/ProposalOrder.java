package dev.lockstep.raft.client.routing;

import java.util.Comparator;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps plain proposals that succeed in the order in which they were made.
 *
 * <p>A host preserves the order within one connection. Therefore nothing is sent on another
 * connection, and nothing is sent again, until every proposal in flight has ended. A rejected
 * proposal is not retried if a later one has succeeded meanwhile.
 */
final class ProposalOrder {
    private final TreeSet<Call> waiting =
            new TreeSet<>(Comparator.comparingLong(call -> call.order));
    private @Nullable Connection connection;
    private int inFlight;
    private long epoch;
    private long lastSucceeded;
    private boolean retrying;
    private long resumeNanos;

    void add(Call call) {
        waiting.add(call);
    }

    void remove(Call call) {
        waiting.remove(call);
    }

    /** Queues a proposal that certainly had no effect. */
    void retry(Call call) {
        waiting.add(call);
        if (!retrying) {
            retrying = true;
            resumeNanos = System.nanoTime() + call.backoffNanos();
        }
    }

    /** Removes and returns the next proposal, or null if none may be sent to the target now. */
    @Nullable Call next(Connection target) {
        if (retrying || !target.equals(connection)) {
            if (inFlight > 0
                    || (target.equals(connection) && System.nanoTime() - resumeNanos < 0)) {
                return null;
            }
            retrying = false;
            connection = target;
            epoch++;
        }
        return waiting.pollFirst();
    }

    boolean isOvertaken(Call call) {
        return call.order < lastSucceeded;
    }

    /** Counts a proposal as in flight, and returns its epoch. */
    long sent() {
        inFlight++;
        return epoch;
    }

    void attemptEnded() {
        inFlight--;
    }

    void succeeded(Call call) {
        lastSucceeded = Math.max(lastSucceeded, call.order);
    }

    /** Returns the connection on which proposals are in flight, if any. */
    @Nullable Connection busyConnection() {
        return inFlight > 0 ? connection : null;
    }
}
