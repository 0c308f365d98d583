package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.testkit.check.Verdict;
import java.util.List;

/**
 * Holds the verdict on one workload's operations.
 *
 * @param workload the workload's name
 * @param kind the conclusion
 * @param ok the number of operations that succeeded
 * @param failed the number that had no effect
 * @param unknown the number with an unknown outcome
 * @param explanation a diagnosis; if the check passed, empty or a summary of what it verified
 * @param involved the few operations that show a violation, starting with the one whose result is
 *     impossible; otherwise empty
 */
public record CheckResult(
        String workload,
        Verdict.Kind kind,
        long ok,
        long failed,
        long unknown,
        String explanation,
        List<Call> involved) {
    /** Copies the operations. */
    public CheckResult {
        involved = List.copyOf(involved);
    }

    /** Returns whether the operations are linearizable. An undecided check has not passed. */
    public boolean passed() {
        return kind == Verdict.Kind.LINEARIZABLE;
    }
}
