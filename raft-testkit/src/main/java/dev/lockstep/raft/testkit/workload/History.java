package dev.lockstep.raft.testkit.workload;

import dev.lockstep.raft.testkit.check.Operation;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records client operations in the order in which they were invoked and completed. Checkers use
 * that order, not the timestamps. This class is not thread-safe; a simulation calls it from its
 * single thread.
 *
 * @param <I> the operation type
 * @param <O> the result type
 */
public final class History<I, O> {
    private final List<Pending<I, O>> invocations = new ArrayList<>();
    private final Map<Operation.Outcome, Long> counts = new EnumMap<>(Operation.Outcome.class);
    private long allEnded;
    private long order;

    /** Creates an empty history. */
    public History() {}

    /** Records an invocation and returns the handle on which to record its outcome. */
    public Pending<I, O> invoke(int client, I input, long nowNanos) {
        Pending<I, O> pending = new Pending<>(this, client, input, order++, nowNanos);
        invocations.add(pending);
        return pending;
    }

    /** Returns all operations in invocation order. An incomplete one has an unknown outcome. */
    public List<Operation<I, O>> operations() {
        List<Operation<I, O>> operations = new ArrayList<>(invocations.size());
        for (Pending<I, O> pending : invocations) {
            Operation<I, O> ended = pending.ended;
            operations.add(
                    ended != null
                            ? ended
                            : pending.end(Operation.Outcome.UNKNOWN, null, pending.invokedNanos));
        }
        return operations;
    }

    /** Counts the operations with the given outcome. An incomplete one counts as unknown. */
    public long count(Operation.Outcome outcome) {
        long ended = counts.getOrDefault(outcome, 0L);
        return outcome == Operation.Outcome.UNKNOWN ? ended + invocations.size() - allEnded : ended;
    }

    /**
     * Represents an operation in flight. Recording a second outcome throws {@link
     * IllegalStateException}.
     */
    public static final class Pending<I, O> {
        private final History<I, O> history;
        private final int client;
        private final I input;
        private final long invoked;
        private final long invokedNanos;
        private @Nullable Operation<I, O> ended;

        Pending(History<I, O> history, int client, I input, long invoked, long invokedNanos) {
            this.history = history;
            this.client = client;
            this.input = input;
            this.invoked = invoked;
            this.invokedNanos = invokedNanos;
        }

        /** Records that the operation succeeded with the given result. */
        public void ok(O output, long nowNanos) {
            finish(end(Operation.Outcome.OK, output, nowNanos));
        }

        /** Records that the operation had no effect and never will. */
        public void failed(long nowNanos) {
            finish(end(Operation.Outcome.FAILED, null, nowNanos));
        }

        /** Records that the operation may have taken effect or may still do so. */
        public void unknown(long nowNanos) {
            finish(end(Operation.Outcome.UNKNOWN, null, nowNanos));
        }

        private void finish(Operation<I, O> operation) {
            if (ended != null) {
                throw new IllegalStateException(
                        "operation completed twice: " + ended + " and " + operation);
            }
            ended = operation;
            history.counts.merge(operation.outcome(), 1L, Long::sum);
            history.allEnded++;
        }

        private Operation<I, O> end(Operation.Outcome outcome, @Nullable O output, long nowNanos) {
            long returned =
                    outcome == Operation.Outcome.UNKNOWN ? Operation.NEVER : history.order++;
            return new Operation<>(
                    client, input, output, outcome, invoked, returned, invokedNanos, nowNanos);
        }
    }
}
