package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.testkit.check.LinearizabilityChecker;
import dev.lockstep.raft.testkit.check.Model;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.check.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks one workload's calls in two passes. The first counts each key's calls and keeps its final
 * reads. The second can then check and forget a key as soon as it has seen the key's last call.
 */
final class WorkloadCheck {
    private final Workload workload;
    private final LinearizabilityChecker<String, Request, String> checker;
    private final Map<String, Key> keys = new HashMap<>();
    private long ok;
    private long failed;
    private long unknown;
    private boolean anyWriteSucceeded;
    private int violatedKeys;
    private List<Call> involved = List.of();
    private String undecided = "";

    WorkloadCheck(Workload workload) {
        this.workload = workload;
        this.checker = new LinearizabilityChecker<>(new WorkloadModel(workload));
    }

    /** Takes a call of the first pass. */
    void index(Call call) {
        if (!call.request().isRead()) {
            // Refuses a malformed write while the reader still knows its line.
            workload.apply(workload.initial(), call.request(), null);
            anyWriteSucceeded |= call.response().isOk();
        }
        switch (call.response().outcome()) {
            case OK -> ok++;
            case FAILED -> failed++;
            case UNKNOWN -> unknown++;
        }
        Key key = keyOf(call);
        if (call.finalRead()) {
            key.calls.add(call);
        } else {
            key.missing++;
        }
    }

    /** Takes a call of the second pass. */
    void collect(Call call) {
        if (call.finalRead()) {
            return;
        }
        Key key = keyOf(call);
        key.calls.add(call);
        if (--key.missing == 0) {
            check(call.request().key(), key.calls);
            keys.remove(call.request().key());
        }
    }

    boolean isEmpty() {
        return ok + failed + unknown == 0;
    }

    CheckResult finish() {
        keys.forEach((name, key) -> check(name, key.calls));
        if (violatedKeys > 0) {
            return result(Verdict.Kind.VIOLATED, describeViolation());
        }
        if (!anyWriteSucceeded) {
            return result(
                    Verdict.Kind.UNDECIDED, "no write succeeded, so the history proves nothing");
        }
        return result(
                undecided.isEmpty() ? Verdict.Kind.LINEARIZABLE : Verdict.Kind.UNDECIDED,
                undecided);
    }

    private Key keyOf(Call call) {
        return keys.computeIfAbsent(call.request().key(), name -> new Key());
    }

    private void check(String key, List<Call> calls) {
        List<Operation<Request, String>> operations =
                calls.stream().map(Call::toOperation).toList();
        Verdict verdict = checker.check(operations);
        if (verdict.kind() == Verdict.Kind.VIOLATED) {
            if (violatedKeys++ == 0) {
                involved =
                        checker.counterexample(operations).stream()
                                .map(operation -> calls.get(operations.indexOf(operation)))
                                .toList();
            }
        } else if (!verdict.isLinearizable()) {
            undecided = verdict.explanation();
        } else if (calls.stream().noneMatch(call -> call.finalRead() && call.response().isOk())) {
            undecided = key + " has no successful final read, so a lost write could go unnoticed";
        }
    }

    private String describeViolation() {
        StringBuilder text =
                new StringBuilder(violatedKeys == 1 ? "1 key is" : violatedKeys + " keys are");
        text.append(" not linearizable. No order of operations explains\n  ")
                .append(involved.get(0));
        if (involved.size() > 1) {
            text.append("\nRelated operations:");
            involved.stream().skip(1).forEach(call -> text.append("\n  ").append(call));
        }
        return text.toString();
    }

    private CheckResult result(Verdict.Kind kind, String explanation) {
        return new CheckResult(workload.name(), kind, ok, failed, unknown, explanation, involved);
    }

    private static final class Key {
        final List<Call> calls = new ArrayList<>();
        long missing;
    }

    private record WorkloadModel(Workload workload) implements Model<String, Request, String> {
        @Override
        public String initial() {
            return workload.initial();
        }

        @Override
        public @Nullable String step(String state, Request request, @Nullable String result) {
            if (request.isRead()) {
                return result == null || result.equals(state) ? state : null;
            }
            return workload.apply(state, request, result);
        }

        @Override
        public Object partition(Request request) {
            return request.key();
        }

        @Override
        public boolean readOnly(Request request) {
            return request.isRead();
        }
    }
}
