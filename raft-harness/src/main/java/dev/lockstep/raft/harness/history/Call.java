package dev.lockstep.raft.harness.history;

import dev.lockstep.raft.testkit.check.Operation;
import java.util.Locale;

/**
 * Records one operation of a history. Times count from the start of the run on one monotonic clock.
 *
 * @param client the client, which makes one call at a time
 * @param node the node that the client addressed
 * @param request the request
 * @param response the result or error
 * @param startNanos a time before the request was sent
 * @param endNanos a time after the response arrived or the client gave up
 * @param finalRead whether this is a read made after the load stopped
 */
public record Call(
        int client,
        String node,
        Request request,
        Response response,
        long startNanos,
        long endNanos,
        boolean finalRead) {
    /** Classifies a call. */
    public enum Kind {
        WRITE,
        READ,
        FINAL_READ
    }

    /** Validates the times, and that a final read is a read. */
    public Call {
        if (startNanos < 0 || endNanos < startNanos || endNanos >= Long.MAX_VALUE / 2) {
            throw new IllegalArgumentException(
                    "start ("
                            + startNanos
                            + ") and end ("
                            + endNanos
                            + ") must be nanoseconds since the run began, in that order");
        }
        if (finalRead && !request.isRead()) {
            throw new IllegalArgumentException("only a read can be final, not " + request);
        }
    }

    /** Returns whether the call is a write, a read under load or a final read. */
    public Kind kind() {
        if (finalRead) {
            return Kind.FINAL_READ;
        }
        return request.isRead() ? Kind.READ : Kind.WRITE;
    }

    /** Converts the call for the checker. Calls that touch at one instant count as concurrent. */
    public Operation<Request, String> toOperation() {
        long returned =
                response.outcome() == Operation.Outcome.UNKNOWN
                        ? Operation.NEVER
                        : 2 * endNanos + 1;
        return new Operation<>(
                client,
                request,
                response.isOk() ? response.value() : null,
                response.outcome(),
                2 * startNanos,
                returned,
                startNanos,
                endNanos);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "[%.4f s, %.4f s] client %d on %s: %s -> %s",
                startNanos / 1e9,
                endNanos / 1e9,
                client,
                node,
                request,
                response);
    }
}
