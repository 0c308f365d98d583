package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.workload.CheckResult;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Checks the history of one lock and of the resource that its tokens protect. */
final class LockCheck {
    private final ScenarioVerdict verdict;
    private final NavigableMap<Long, Call> grants = new TreeMap<>();

    /** For each token, the earliest response that carried it or a higher one. */
    private final NavigableMap<Long, Call> earliestGrant = new TreeMap<>();

    private long fencedWrites;

    private LockCheck(List<Call> calls) {
        verdict = new ScenarioVerdict(LockScenario.NAME, calls);
    }

    static CheckResult check(List<Call> calls) {
        LockCheck check = new LockCheck(calls);
        check.checkTokens(successful(calls, "acquire"));
        successful(calls, Request.READ).forEach(check::checkExclusion);
        check.checkWrites(successful(calls, "write"));
        return check.fencedWrites == 0
                ? check.verdict.orUndecided(
                        "no paused holder's write was fenced off; use a longer run")
                : check.verdict.orPassed(
                        check.grants.size()
                                + " exclusive grants with rising tokens, "
                                + check.fencedWrites
                                + " stale writes fenced off");
    }

    private static List<Call> successful(List<Call> calls, String function) {
        return calls.stream()
                .filter(
                        call ->
                                call.response().isOk()
                                        && call.request().function().equals(function))
                .toList();
    }

    private void checkTokens(List<Call> acquires) {
        for (Call acquire : acquires) {
            Call other =
                    grants.put(
                            ScenarioVerdict.number(acquire.response().value(), acquire), acquire);
            if (other != null) {
                verdict.violated("a token was granted twice", acquire, other);
            }
        }
        Call earliest = null;
        for (Map.Entry<Long, Call> entry : grants.descendingMap().entrySet()) {
            Call acquire = entry.getValue();
            if (earliest == null || acquire.endNanos() < earliest.endNanos()) {
                earliest = acquire;
            } else if (earliest.endNanos() < acquire.startNanos()) {
                verdict.violated("a later acquire received a lower token", acquire, earliest);
            }
            earliestGrant.put(entry.getKey(), earliest);
        }
    }

    private void checkExclusion(Call read) {
        Map.Entry<Long, Call> successor = earliestGrant.higherEntry(token(read));
        if (read.response().value().equals("held")
                && successor != null
                && successor.getValue().endNanos() < read.startNanos()) {
            verdict.violated("two clients held the lock at once", read, successor.getValue());
        }
    }

    /** The writes are in the order in which the resource received them. */
    private void checkWrites(List<Call> writes) {
        long highest = Long.MIN_VALUE;
        for (Call write : writes) {
            long token = token(write);
            boolean stale = token < highest;
            if (stale != write.response().value().equals("fenced")) {
                verdict.violated(
                        stale ? "a stale write was accepted" : "a current write was rejected",
                        write);
            }
            fencedWrites += stale ? 1 : 0;
            highest = Math.max(highest, token);
        }
    }

    private long token(Call call) {
        long token = ScenarioVerdict.number(ScenarioVerdict.argument(call), call);
        if (!grants.containsKey(token)) {
            verdict.violated("a token was used that was never granted", call);
        }
        return token;
    }
}
