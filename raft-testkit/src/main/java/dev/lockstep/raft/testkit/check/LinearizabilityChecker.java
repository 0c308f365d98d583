package dev.lockstep.raft.testkit.check;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks whether a history is linearizable (Herlihy and Wing): whether each operation can be taken
 * to occur atomically between its invocation and its return. It uses the Wing and Gong search with
 * Lowe's memoization. Linearizability is a local property, so independent objects are checked
 * separately.
 *
 * <p>A checker is thread-safe if its model is.
 *
 * @param <S> the model's state type
 * @param <I> the operation type
 * @param <O> the result type
 */
public final class LinearizabilityChecker<S, I, O> {
    private static final long DEFAULT_STEPS = 50_000_000;

    /**
     * The limits on consecutive unknown-outcome operations for successive searches. Such operations
     * fit anywhere, so an unlimited search wastes time on their subsets, while most linearizable
     * histories need few. Only the unlimited search can prove a violation.
     */
    private static final int[] UNKNOWNS_IN_A_ROW = {1, 3, Integer.MAX_VALUE};

    private final Model<S, I, O> model;
    private final long maxSteps;

    /** Creates a checker with a budget of 50 million model steps per object. */
    public LinearizabilityChecker(Model<S, I, O> model) {
        this(model, DEFAULT_STEPS);
    }

    /**
     * Creates a checker with a search budget.
     *
     * @param maxSteps the number of model steps per object after which the verdict is {@link
     *     Verdict.Kind#UNDECIDED}
     */
    public LinearizabilityChecker(Model<S, I, O> model, long maxSteps) {
        this.model = model;
        this.maxSteps = maxSteps;
    }

    /** Checks a history, stopping at the first object that is not shown to be linearizable. */
    public Verdict check(List<Operation<I, O>> history) {
        Map<Object, List<Operation<I, O>>> byObject = new LinkedHashMap<>();
        for (Operation<I, O> operation : history) {
            if (isRelevant(operation)) {
                byObject.computeIfAbsent(
                                model.partition(operation.input()), key -> new ArrayList<>())
                        .add(operation);
            }
        }
        long steps = 0;
        for (Map.Entry<Object, List<Operation<I, O>>> object : byObject.entrySet()) {
            Verdict verdict = checkOne(object.getValue());
            steps += verdict.steps();
            if (!verdict.isLinearizable()) {
                return new Verdict(
                        verdict.kind(),
                        steps,
                        "object " + object.getKey() + ": " + verdict.explanation());
            }
        }
        return new Verdict(Verdict.Kind.LINEARIZABLE, steps, "");
    }

    private boolean isRelevant(Operation<I, O> operation) {
        return switch (operation.outcome()) {
            case OK -> true;
            case FAILED -> false;
            case UNKNOWN -> !model.readOnly(operation.input());
        };
    }

    private Verdict checkOne(List<Operation<I, O>> operations) {
        long unknowns = operations.stream().filter(op -> op.returned() == Operation.NEVER).count();
        long steps = 0;
        for (int inARow : UNKNOWNS_IN_A_ROW) {
            boolean last = inARow >= unknowns;
            int limit = last ? Integer.MAX_VALUE : inARow;
            LinearizationSearch<S, I, O> search =
                    new LinearizationSearch<>(model, operations, limit, maxSteps - steps);
            Verdict verdict = search.run();
            steps += verdict.steps();
            if (last || verdict.isLinearizable() || steps >= maxSteps) {
                return new Verdict(verdict.kind(), steps, verdict.explanation());
            }
        }
        throw new AssertionError("the last search has no limit");
    }
}
