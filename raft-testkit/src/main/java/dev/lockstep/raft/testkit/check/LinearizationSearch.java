package dev.lockstep.raft.testkit.check;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Searches for a valid order of the operations on one object. A {@linkplain VisitedStates
 * configuration} is the bit set of linearized operations plus the resulting state; none is visited
 * twice.
 *
 * <p>The remaining invocations and returns form a linked list. An operation can be next if it was
 * invoked before the first return in the list. Operations with an unknown outcome have no return;
 * they are kept separately and tried last.
 */
final class LinearizationSearch<S, I, O> {
    private static final int SHOWN = 12;
    private static final int NO_CANDIDATE = Integer.MAX_VALUE;

    private final Model<S, I, O> model;
    private final List<Operation<I, O>> operations;
    private final int maxUnknownsInARow;
    private final long maxSteps;
    private final long maxBytes;
    private final EventList events;
    private final int[] unknowns;
    private final int[] sameUnknownBefore;
    private final OperationSet completed;
    private final OperationSet unknownsUsed;
    private final VisitedStates seen = new VisitedStates();
    private final ArrayDeque<Choice<S>> path = new ArrayDeque<>();
    private S state;
    private int unknownsInARow;
    private long steps;
    private int missing;
    private int fewestMissing = Integer.MAX_VALUE;
    private String furthest = "";
    private long latestBlockedReturn = Long.MIN_VALUE;

    LinearizationSearch(
            Model<S, I, O> model,
            List<Operation<I, O>> operations,
            int maxUnknownsInARow,
            long maxSteps,
            long maxBytes) {
        this.model = model;
        this.operations =
                operations.stream().sorted(Comparator.comparingLong(Operation::invoked)).toList();
        this.maxUnknownsInARow = maxUnknownsInARow;
        this.maxSteps = maxSteps;
        this.maxBytes = maxBytes;
        this.events = new EventList(this.operations);
        this.unknowns = events.unknowns();
        this.sameUnknownBefore = sameBefore(unknowns);
        this.completed = new OperationSet(operations.size());
        this.unknownsUsed = new OperationSet(unknowns.length);
        this.state = model.initial();
        this.missing = operations.size() - unknowns.length;
    }

    /** Drops the operations that neither changed nor observed the state. */
    static <I, O> List<Operation<I, O>> relevant(Model<?, I, O> model, List<Operation<I, O>> all) {
        return all.stream()
                .filter(
                        operation ->
                                switch (operation.outcome()) {
                                    case OK -> true;
                                    case FAILED -> false;
                                    case UNKNOWN -> !model.readOnly(operation.input());
                                })
                .toList();
    }

    Verdict run() {
        int candidate = 0;
        while (missing > 0) {
            if (steps >= maxSteps) {
                return new Verdict(
                        Verdict.Kind.UNDECIDED,
                        steps,
                        "search abandoned after " + steps + " steps; " + furthest);
            }
            if (seen.bytes() > maxBytes) {
                return new Verdict(
                        Verdict.Kind.UNDECIDED,
                        steps,
                        "search abandoned at its memory limit of "
                                + maxBytes
                                + " bytes; "
                                + furthest);
            }
            int next = takeOneFrom(candidate);
            if (next >= 0) {
                candidate = 0;
                continue;
            }
            noteFurthest();
            latestBlockedReturn = Math.max(latestBlockedReturn, events.firstReturn());
            Choice<S> last = path.poll();
            if (last == null) {
                return new Verdict(Verdict.Kind.VIOLATED, steps, furthest);
            }
            undo(last);
            candidate = isRead(last) ? NO_CANDIDATE : last.candidate + 1;
        }
        return new Verdict(Verdict.Kind.LINEARIZABLE, steps, "");
    }

    /** After a violation, returns the position of the first return that no valid order reaches. */
    long latestBlockedReturn() {
        return latestBlockedReturn;
    }

    /**
     * A read that can be next can be moved to the front of any valid order. So if no order starts
     * with it, none exists, and the other candidates need not be tried.
     */
    private boolean isRead(Choice<S> choice) {
        return !choice.unknown && model.readOnly(operations.get(choice.index).input());
    }

    /**
     * Linearizes the first feasible candidate numbered {@code from} or higher. Completed operations
     * are numbered before unknown ones.
     *
     * @return the candidate's number, or -1 if there is none
     */
    private int takeOneFrom(int from) {
        int number = 0;
        for (int event = events.first(); events.isInvocation(event); event = events.after(event)) {
            if (number >= from && take(events.operation(event), number, false)) {
                return number;
            }
            number++;
        }
        if (unknownsInARow >= maxUnknownsInARow) {
            return -1;
        }
        long firstReturn = events.firstReturn();
        for (int i = 0; i < unknowns.length; i++) {
            if (operations.get(unknowns[i]).invoked() > firstReturn) {
                break;
            }
            if (mayUse(i)) {
                if (number >= from && take(i, number, true)) {
                    return number;
                }
                number++;
            }
        }
        return -1;
    }

    /** Unknown operations with equal inputs are interchangeable, so they are used in order. */
    private boolean mayUse(int unknown) {
        int same = sameUnknownBefore[unknown];
        return !unknownsUsed.has(unknown) && (same < 0 || unknownsUsed.has(same));
    }

    private boolean take(int index, int number, boolean unknown) {
        Operation<I, O> operation = operations.get(unknown ? unknowns[index] : index);
        steps++;
        S after = model.step(state, operation.input(), operation.output());
        if (after == null || unknown && after.equals(state)) {
            // An unknown operation that changes nothing is equivalent to one that never ran.
            return false;
        }
        OperationSet takenFrom = unknown ? unknownsUsed : completed;
        int inARow = unknown ? unknownsInARow + 1 : 0;
        takenFrom.add(index);
        int countedInARow = maxUnknownsInARow == Integer.MAX_VALUE ? 0 : inARow;
        if (!seen.isNew(completed, after, countedInARow, unknownsUsed)) {
            takenFrom.remove(index);
            return false;
        }
        path.push(new Choice<>(index, number, unknown, state, unknownsInARow));
        state = after;
        unknownsInARow = inARow;
        if (!unknown) {
            events.unlink(index);
            missing--;
        }
        return true;
    }

    private void undo(Choice<S> choice) {
        (choice.unknown ? unknownsUsed : completed).remove(choice.index);
        state = choice.before;
        unknownsInARow = choice.unknownsInARowBefore;
        if (!choice.unknown) {
            events.relink(choice.index);
            missing++;
        }
    }

    private void noteFurthest() {
        if (missing >= fewestMissing) {
            return;
        }
        fewestMissing = missing;
        List<String> done = new ArrayList<>();
        for (Choice<S> choice : path) {
            if (done.size() < SHOWN) {
                done.add(
                        0,
                        operations
                                .get(choice.unknown ? unknowns[choice.index] : choice.index)
                                .toString());
            }
        }
        List<String> stuck = new ArrayList<>();
        for (int event = events.first(); events.isInvocation(event); event = events.after(event)) {
            stuck.add(operations.get(events.operation(event)).toString());
        }
        furthest =
                missing
                        + " of "
                        + operations.size()
                        + " operations cannot be linearized; longest valid order:\n  "
                        + (path.size() > SHOWN ? "...\n  " : "")
                        + String.join("\n  ", done)
                        + "\n then the state is "
                        + state
                        + ", and none of these can be next:\n  "
                        + String.join("\n  ", stuck);
    }

    private int[] sameBefore(int[] among) {
        Map<I, Integer> latest = new HashMap<>();
        int[] before = new int[among.length];
        for (int i = 0; i < among.length; i++) {
            Integer same = latest.put(operations.get(among[i]).input(), i);
            before[i] = same == null ? -1 : same;
        }
        return before;
    }

    /** A search step. For an unknown operation, {@code index} refers to the list of unknowns. */
    private record Choice<S>(
            int index, int candidate, boolean unknown, S before, int unknownsInARowBefore) {}
}
