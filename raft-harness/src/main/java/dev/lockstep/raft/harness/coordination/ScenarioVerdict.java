package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.workload.CheckResult;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import dev.lockstep.raft.testkit.check.Verdict;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects the result of checking a scenario's calls. The first violation decides it. */
final class ScenarioVerdict {
    private final String name;
    private final List<Call> calls;
    private @Nullable CheckResult violation;

    ScenarioVerdict(String name, List<Call> calls) {
        this.name = name;
        this.calls = calls;
    }

    void violated(String problem, Call... involved) {
        if (violation == null) {
            String evidence =
                    Stream.of(involved).map(call -> "\n  " + call).collect(Collectors.joining());
            violation = result(Verdict.Kind.VIOLATED, problem + evidence, List.of(involved));
        }
    }

    CheckResult orPassed(String summary) {
        return violation != null
                ? violation
                : result(Verdict.Kind.LINEARIZABLE, summary, List.of());
    }

    CheckResult orUndecided(String reason) {
        return violation != null ? violation : result(Verdict.Kind.UNDECIDED, reason, List.of());
    }

    /** Returns the successful calls of some functions, in the order of the history. */
    List<Call> successful(String... functions) {
        List<String> wanted = List.of(functions);
        return calls.stream()
                .filter(
                        call ->
                                call.response().isOk()
                                        && wanted.contains(call.request().function()))
                .toList();
    }

    /** Returns the failed calls of a function, in the order of the history. */
    List<Call> failed(String function) {
        return calls.stream()
                .filter(call -> call.response().outcome() == Outcome.FAILED)
                .filter(call -> call.request().function().equals(function))
                .toList();
    }

    static String argument(Call call) {
        if (call.request().arguments().size() != 1) {
            throw new IllegalArgumentException("expected one argument in " + call);
        }
        return call.request().arguments().get(0);
    }

    static long number(String text, Call call) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + text + "' is not a number in " + call, e);
        }
    }

    private CheckResult result(Verdict.Kind kind, String explanation, List<Call> involved) {
        return new CheckResult(
                name,
                kind,
                count(Outcome.OK),
                count(Outcome.FAILED),
                count(Outcome.UNKNOWN),
                explanation,
                involved);
    }

    private long count(Outcome outcome) {
        return calls.stream().filter(call -> call.response().outcome() == outcome).count();
    }
}
