package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.Request;
import java.util.Comparator;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the proposals that succeed in the order in which they were made.
 *
 * <p>A host preserves the order within one connection. Therefore nothing is sent on another
 * connection, and nothing is sent again, until every proposal in flight has ended. A refused
 * proposal is not retried if a later one may have taken effect meanwhile.
 *
 * <p>A session command is also resent after an unknown outcome. That is in order because each
 * proposal names the last pending session command before it, and no leader appends it without that
 * one.
 */
final class ProposalOrder {
    private final long nonce;
    private long stream;
    private final TreeSet<Call> waiting =
            new TreeSet<>(Comparator.comparingLong(call -> call.order));
    private @Nullable Connection connection;
    private int inFlight;
    private long epoch;
    private long lastSucceeded;
    private long lastUnknown;

    /** The last session command that was sent in this epoch. */
    private @Nullable Call lastInSession;

    private boolean retrying;
    private long resumeNanos;

    ProposalOrder(long nonce) {
        this.nonce = nonce;
    }

    void add(Call call) {
        waiting.add(call);
    }

    void remove(Call call) {
        waiting.remove(call);
        call.predecessor = pending(call.predecessor);
    }

    private static @Nullable Call pending(@Nullable Call latest) {
        Call call = latest;
        while (call != null && call.done) {
            call = call.predecessor;
        }
        return call;
    }

    /** Queues a proposal that certainly had no effect, or that its session deduplicates. */
    void retry(Call call) {
        waiting.add(call);
        endEpoch(call.backoffNanos());
    }

    /**
     * Pauses until the proposals in flight have ended. Any refusal needs this: the host refuses the
     * rest of the epoch, and the leader returns whatever follows a refused session command.
     */
    void endEpoch(long backoffNanos) {
        if (!retrying) {
            retrying = true;
            resumeNanos = System.nanoTime() + backoffNanos;
        }
    }

    /** Returns the oldest proposal that waits to be sent, if any. */
    @Nullable Call first() {
        return waiting.isEmpty() ? null : waiting.first();
    }

    /** Removes and returns the next proposal, or null if none may be sent to the target now. */
    @Nullable Call next(Connection target) {
        if (retrying || !target.equals(connection)) {
            if (inFlight > 0
                    || (target.equals(connection) && System.nanoTime() - resumeNanos < 0)) {
                return null;
            }
            // Copies of a checkpointed process share the nonce, but no connection. The stream must
            // stay if a proposal that was given up may still arrive.
            if (lastUnknown == 0) {
                stream = (nonce ^ target.salt()) | 1;
            }
            retrying = false;
            connection = target;
            epoch++;
            lastInSession = null;
        }
        return waiting.pollFirst();
    }

    boolean isOvertaken(Call call) {
        if (call.isPlainProposal()) {
            return call.order < Math.max(lastSucceeded, lastUnknown);
        }
        // This can happen only if a custom transport drops the order of forwarded commands.
        return call.order < lastSucceeded && !call.mayHaveRun;
    }

    /** Counts a proposal as in flight, and returns the request for this attempt. */
    Request.Proposal sent(Call call) {
        inFlight++;
        Call predecessor = pending(lastInSession);
        if (!call.isPlainProposal()) {
            call.predecessor = predecessor;
            lastInSession = call;
        }
        long after = predecessor == null ? 0 : predecessor.order;
        return ((Request.Proposal) call.request).at(epoch, stream, call.order, after);
    }

    void attemptEnded() {
        inFlight--;
    }

    void succeeded(Call call) {
        lastSucceeded = Math.max(lastSucceeded, call.order);
        call.predecessor = null; // whatever it had to follow is in the log
        if (call.equals(lastInSession)) {
            lastInSession = null;
        }
    }

    void mayHaveRun(Call call) {
        lastUnknown = Math.max(lastUnknown, call.order);
    }

    /** Returns the connection on which proposals are in flight, if any. */
    @Nullable Connection busyConnection() {
        return inFlight > 0 ? connection : null;
    }
}
