package dev.lockstep.raft.testkit.check;

import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Selects the operations that explain a violation on one object. The offender is the first
 * operation to return that no valid order includes. Another operation contradicts it if the
 * offender becomes possible once that operation's outcome is taken to be unknown. The nearest
 * writes are added as context.
 */
final class Counterexample<S, I, O> {
    private static final int MAX_CONTRADICTING = 6;
    private static final int MAX_CONCURRENT_WRITES = 4;
    private static final int MAX_EARLIER_WRITES = 2;

    private final Model<S, I, O> model;
    private final long maxBytes;
    private final Operation<I, O> offender;

    /** The other operations that began before the offender returned, latest first. */
    private List<Operation<I, O>> others;

    /** Bounds the searches for contradicting operations. Running out only shortens the result. */
    private long stepsLeft = 2_000_000;

    Counterexample(
            Model<S, I, O> model, List<Operation<I, O>> violating, long maxSteps, long maxBytes) {
        this.model = model;
        this.maxBytes = maxBytes;
        var search =
                new LinearizationSearch<>(
                        model,
                        LinearizationSearch.relevant(model, violating),
                        Integer.MAX_VALUE,
                        maxSteps,
                        maxBytes);
        search.run();
        long blocked = search.latestBlockedReturn();
        offender =
                violating.stream()
                        .filter(op -> op.outcome() == Outcome.OK && op.returned() == blocked)
                        .findFirst()
                        .orElseThrow();
        others = new ArrayList<>(violating);
        others.remove(offender);
        others.removeIf(op -> op.invoked() > blocked);
        others.sort(Comparator.<Operation<I, O>>comparingLong(Operation::invoked).reversed());
    }

    List<Operation<I, O>> select() {
        dropRedundantReads();
        Set<Operation<I, O>> related = new LinkedHashSet<>();
        for (int i = 0;
                i < others.size() && related.size() < MAX_CONTRADICTING && stepsLeft > 0;
                i++) {
            List<Operation<I, O>> relaxed = new ArrayList<>(others);
            relaxed.set(i, withUnknownOutcome(others.get(i)));
            if (judgeOffender(relaxed) == Verdict.Kind.LINEARIZABLE) {
                related.add(others.get(i));
            }
        }
        writes().filter(op -> op.returned() >= offender.invoked())
                .limit(MAX_CONCURRENT_WRITES)
                .forEach(related::add);
        writes().filter(op -> op.returned() < offender.invoked())
                .limit(MAX_EARLIER_WRITES)
                .forEach(related::add);
        return Stream.concat(
                        Stream.of(offender),
                        related.stream().sorted(Comparator.comparingLong(Operation::invoked)))
                .toList();
    }

    /** Of several reads that prove the same fact, none would contradict the offender on its own. */
    private void dropRedundantReads() {
        for (int size = others.size(); size > 0; size /= 2) {
            for (int to = others.size(); to > 0 && stepsLeft > 0; to -= size) {
                List<Operation<I, O>> fewer = new ArrayList<>(others);
                boolean dropped =
                        fewer.subList(Math.max(0, to - size), to)
                                .removeIf(op -> model.readOnly(op.input()));
                if (dropped && judgeOffender(fewer) == Verdict.Kind.VIOLATED) {
                    others = fewer;
                }
            }
        }
    }

    private Verdict.Kind judgeOffender(List<Operation<I, O>> context) {
        List<Operation<I, O>> operations =
                new ArrayList<>(LinearizationSearch.relevant(model, context));
        operations.add(offender);
        var search =
                new LinearizationSearch<>(
                        model, operations, Integer.MAX_VALUE, stepsLeft, maxBytes);
        Verdict verdict = search.run();
        stepsLeft -= verdict.steps();
        return search.latestBlockedReturn() > offender.returned()
                ? Verdict.Kind.LINEARIZABLE
                : verdict.kind();
    }

    private Stream<Operation<I, O>> writes() {
        return others.stream()
                .filter(op -> op.outcome() != Outcome.FAILED && !model.readOnly(op.input()));
    }

    private Operation<I, O> withUnknownOutcome(Operation<I, O> op) {
        return new Operation<>(
                op.client(),
                op.input(),
                null,
                Outcome.UNKNOWN,
                op.invoked(),
                Operation.NEVER,
                op.invokedNanos(),
                op.returnedNanos());
    }
}
