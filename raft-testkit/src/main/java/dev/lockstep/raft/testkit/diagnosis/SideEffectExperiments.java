package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.plugin.Wrappers;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ComparableState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether a {@link ReadOnlyMethod} changes the state. Two instances apply the log, and only
 * one also gets the calls. Fields prove nothing, because they may be caches or metrics: a change
 * counts only if it shows in a JSON state, a hash, a comparison that the test asked for, or a later
 * result.
 */
final class SideEffectExperiments {
    private static final List<ReadOnlyMethod> ALL = List.of(ReadOnlyMethod.values());

    /**
     * Bounds the work. A later command can hide a change, so states are compared at many positions.
     *
     * @param positions the most positions at which to compare
     * @param bytes the most bytes of state to compare, by the size of the last snapshot
     * @param queries the queries to run at each position
     */
    private record Effort(int positions, long bytes, int queries) {}

    private static final Effort OF_PASSED_RUN = new Effort(200, 2 << 20, 4);
    private static final Effort OF_FAILED_RUN = new Effort(5000, 16 << 20, 16);
    private static final int MIN_POSITIONS = 8;

    private final Trials trials;
    private final Effort effort;
    private final Collection<Integer> ends;
    private final int stride;

    private record Call(ReadOnlyMethod method, Payload argument) {}

    private SideEffectExperiments(
            Trials trials, Effort effort, Collection<Integer> ends, long stateBytes) {
        this.trials = trials;
        this.effort = effort;
        this.ends = ends;
        long positions = Math.min(effort.positions(), effort.bytes() / Math.max(1, stateBytes));
        this.stride = 1 + (int) (trials.end() / Math.max(MIN_POSITIONS, positions));
    }

    /** Looks for a change that the run's faults did not reveal. */
    static @Nullable Finding spotCheck(Trials trials, long stateBytes) {
        return new SideEffectExperiments(trials, OF_PASSED_RUN, List.of(trials.end()), stateBytes)
                .find();
    }

    /** Looks for the cause of a failed run. */
    static @Nullable Finding diagnose(Trials trials) {
        long stateBytes;
        try {
            stateBytes = trials.at(trials.end()).save().size();
        } catch (MachineException e) {
            stateBytes = 0; // the experiments with snapshots report it
        }
        return new SideEffectExperiments(trials, OF_FAILED_RUN, trials.positions(), stateBytes)
                .find();
    }

    /** All methods are tried together first, so that a correct state machine costs little. */
    private @Nullable Finding find() {
        if (changeOfState(ALL) != null) {
            for (ReadOnlyMethod method : ALL) {
                Finding found = changeOfState(List.of(method));
                if (found != null) {
                    return found;
                }
            }
        }
        for (int end : ends) {
            if (changeOfBehavior(ALL, end) == null) {
                continue;
            }
            for (ReadOnlyMethod method : ALL) {
                Difference difference = changeOfBehavior(List.of(method), end);
                if (difference != null && changeOfBehavior(List.of(), end) == null) {
                    return explain(method, end, difference);
                }
            }
        }
        return null;
    }

    /**
     * Compares the states right after the calls. Several methods yield only that one is at fault.
     */
    private @Nullable Finding changeOfState(List<ReadOnlyMethod> methods) {
        Instance quiet = trials.at(0);
        Instance called = trials.at(0);
        for (int from = 0, position = 0; ; position = Math.min(position + stride, trials.end())) {
            quiet.applyAll(trials.commands(from, position));
            called.applyAll(trials.commands(from, position));
            from = position;
            if (stateDifference(quiet, called) != null) {
                return null; // the commands caused it, or an earlier change that did not show
            }
            List<Call> calls = calls(methods, position, effort.queries(), true);
            for (int i = 0; i < calls.size(); i++) {
                Call call = calls.get(i);
                call.method().call(called, call.argument());
                boolean compares = methods.size() == 1 || i == calls.size() - 1;
                Difference difference = compares ? stateDifference(quiet, called) : null;
                if (difference != null) {
                    return difference.finding(
                            call.method().cause(called.machine()) + describe(call, position),
                            "before the call",
                            "after the call");
                }
            }
            if (position == trials.end()) {
                return null;
            }
        }
    }

    private @Nullable Difference stateDifference(Instance quiet, Instance called) {
        if (Wrappers.has(quiet.machine(), ComparableState.class)) {
            ComparableState.Difference found =
                    Wrappers.firstDifference(quiet.machine(), called.machine());
            return found == null
                    ? null
                    : new Difference(found.path(), found.value(), found.otherValue());
        }
        Difference difference = Trials.firstDifference(observe(quiet), observe(called));
        if (difference != null || !trials.subject().comparesSnapshots()) {
            return difference;
        }
        Payload first = quiet.save();
        Payload second = called.save();
        // The third snapshot excludes a timestamp.
        return Values.isPermutation(first, second) || !Values.isPermutation(first, quiet.save())
                ? null
                : new Difference(Difference.SNAPSHOT, first, second);
    }

    private List<Trials.Observation> observe(Instance instance) {
        return List.of(
                new Trials.Observation(Difference.VIEW, trials.subject().view(instance)),
                new Trials.Observation(Difference.HASH, instance.stateHash()),
                new Trials.Observation(Difference.HASHER, Trials.hasherResult(instance)));
    }

    /** Compares the results of the first commands, and what queries return after them. */
    private @Nullable Difference changeOfBehavior(List<ReadOnlyMethod> methods, int end) {
        return trials.compare(
                () -> trials.at(0),
                0,
                end,
                (instance, position) ->
                        calls(
                                        methods,
                                        position,
                                        position == end ? trials.queries().size() : 1,
                                        position == end || trials.positions().contains(position))
                                .forEach(call -> call.method().call(instance, call.argument())));
    }

    /** Names one query that is enough, if there is one. */
    private Finding explain(ReadOnlyMethod method, int end, Difference byAll) {
        String cause = method.cause(trials.at(0).machine());
        if (method.input == ReadOnlyMethod.Input.QUERY) {
            for (Payload query : trials.queries().stream().limit(effort.queries()).toList()) {
                Difference byOne =
                        trials.compare(
                                () -> trials.at(0),
                                0,
                                end,
                                (instance, position) -> method.call(instance, query));
                if (byOne != null) {
                    return byOne.finding(
                            cause, "without earlier queries", "after query " + Values.show(query));
                }
            }
        }
        return byAll.finding(cause, "without such calls", "after such calls");
    }

    private List<Call> calls(
            List<ReadOnlyMethod> methods, int position, int queries, boolean wholeState) {
        List<Call> calls = new ArrayList<>();
        List<Payload> all = trials.queries();
        for (ReadOnlyMethod method : methods) {
            if (method.input == ReadOnlyMethod.Input.QUERY) {
                int count = Math.min(queries, all.size());
                for (int i = 0; i < count; i++) {
                    calls.add(
                            new Call(
                                    method,
                                    all.get((int) (((long) position * count + i) % all.size()))));
                }
            } else if (method.input == ReadOnlyMethod.Input.COMMAND) {
                for (Command next :
                        trials.commands(position, Math.min(position + 1, trials.end()))) {
                    calls.add(new Call(method, next.payload()));
                }
            } else if (wholeState || !method.readsWholeState()) {
                calls.add(new Call(method, Payload.EMPTY));
            }
        }
        return calls;
    }

    private String describe(Call call, int position) {
        return "\n  called "
                + (call.method().input == ReadOnlyMethod.Input.NONE
                        ? ""
                        : "with " + Values.show(call.argument()) + " ")
                + (position == 0
                        ? "on a new instance"
                        : "after "
                                + Values.command(trials.commands(position - 1, position).get(0)));
    }
}
