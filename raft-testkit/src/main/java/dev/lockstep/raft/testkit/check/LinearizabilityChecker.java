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
 * <p>Objects are searched in rounds with a growing budget, so that a hard one cannot hide a simple
 * violation in another. Each round starts afresh, which keeps only one search in memory.
 *
 * <p>A checker is thread-safe if its model is.
 *
 * @param <S> the model's state type
 * @param <I> the operation type
 * @param <O> the result type
 */
public final class LinearizabilityChecker<S, I, O> {
    private static final long DEFAULT_STEPS = 50_000_000;
    private static final long FIRST_ROUND_STEPS = 50_000;
    private static final int GROWTH = 4;

    /**
     * The limits on consecutive unknown-outcome operations for successive searches. Such operations
     * fit anywhere, so an unlimited search wastes time on their subsets, while most linearizable
     * histories need few. Only the unlimited search can prove a violation.
     */
    private static final int[] UNKNOWNS_IN_A_ROW = {1, 3, Integer.MAX_VALUE};

    private final Model<S, I, O> model;
    private final long maxSteps;
    private final long maxBytes;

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
        this(model, maxSteps, Runtime.getRuntime().maxMemory() / 2);
    }

    /**
     * Creates a checker with a search budget and a memory limit.
     *
     * @param maxSteps the number of model steps per object after which the verdict is {@link
     *     Verdict.Kind#UNDECIDED}
     * @param maxBytes the memory at which the verdict is {@link Verdict.Kind#UNDECIDED}; the other
     *     constructors allow half of the maximum heap. The size of a state is estimated from the
     *     length of its {@code toString()}.
     */
    public LinearizabilityChecker(Model<S, I, O> model, long maxSteps, long maxBytes) {
        if (maxBytes <= 0) {
            throw new IllegalArgumentException("maxBytes must be positive: " + maxBytes);
        }
        this.model = model;
        this.maxSteps = maxSteps;
        this.maxBytes = maxBytes;
    }

    /**
     * Checks a history, stopping at the first violation. The verdict is undecided only if some
     * object reached a limit and no other shows a violation.
     */
    public Verdict check(List<Operation<I, O>> history) {
        return checkInRounds(history).verdict();
    }

    /**
     * Checks a history and selects the few operations that explain its violation.
     *
     * @return the operation whose result is impossible, followed by the related ones in order of
     *     invocation; empty if no violation is found
     */
    public List<Operation<I, O>> counterexample(List<Operation<I, O>> history) {
        List<Operation<I, O>> violating = checkInRounds(history).violating();
        return violating.isEmpty()
                ? List.of()
                : new Counterexample<>(model, violating, maxSteps, maxBytes).select();
    }

    private Finding<I, O> checkInRounds(List<Operation<I, O>> history) {
        Map<Object, List<Operation<I, O>>> open = new LinkedHashMap<>();
        for (Operation<I, O> operation : history) {
            open.computeIfAbsent(model.partition(operation.input()), key -> new ArrayList<>())
                    .add(operation);
        }
        long steps = 0;
        String undecided = "";
        long budget = Math.min(FIRST_ROUND_STEPS, maxSteps);
        while (!open.isEmpty()) {
            for (var objects = open.entrySet().iterator(); objects.hasNext(); ) {
                Map.Entry<Object, List<Operation<I, O>>> object = objects.next();
                long allowed = open.size() == 1 ? maxSteps : budget;
                Verdict verdict = checkOne(object.getValue(), allowed);
                steps += verdict.steps();
                String explanation = "object " + object.getKey() + ": " + verdict.explanation();
                if (verdict.kind() == Verdict.Kind.VIOLATED) {
                    return new Finding<>(
                            new Verdict(verdict.kind(), steps, explanation), object.getValue());
                }
                boolean moreStepsMayHelp = verdict.steps() >= allowed && allowed < maxSteps;
                if (verdict.isLinearizable()) {
                    objects.remove();
                } else if (!moreStepsMayHelp) {
                    undecided = explanation;
                    objects.remove();
                }
            }
            budget = budget > maxSteps / GROWTH ? maxSteps : budget * GROWTH;
        }
        Verdict.Kind kind =
                undecided.isEmpty() ? Verdict.Kind.LINEARIZABLE : Verdict.Kind.UNDECIDED;
        return new Finding<>(new Verdict(kind, steps, undecided), List.of());
    }

    private Verdict checkOne(List<Operation<I, O>> all, long budget) {
        List<Operation<I, O>> operations = LinearizationSearch.relevant(model, all);
        long unknowns = operations.stream().filter(op -> op.returned() == Operation.NEVER).count();
        long steps = 0;
        for (int inARow : UNKNOWNS_IN_A_ROW) {
            boolean last = inARow >= unknowns;
            Verdict verdict = search(operations, last ? Integer.MAX_VALUE : inARow, budget - steps);
            steps += verdict.steps();
            if (last || verdict.isLinearizable()) {
                return new Verdict(verdict.kind(), steps, verdict.explanation());
            }
            if (steps >= budget) {
                return new Verdict(Verdict.Kind.UNDECIDED, steps, verdict.explanation());
            }
        }
        throw new AssertionError("the last search has no limit");
    }

    private Verdict search(List<Operation<I, O>> operations, int unknownsInARow, long budget) {
        try {
            return new LinearizationSearch<>(model, operations, unknownsInARow, budget, maxBytes)
                    .run();
        } catch (OutOfMemoryError e) {
            // The states were larger than estimated. The search is unreachable here, so its memory
            // is free.
            return new Verdict(
                    Verdict.Kind.UNDECIDED, 0, "search abandoned for lack of memory: " + e);
        }
    }

    /** A verdict and, for a violation, all operations on the object that shows it. */
    private record Finding<I, O>(Verdict verdict, List<Operation<I, O>> violating) {}
}
