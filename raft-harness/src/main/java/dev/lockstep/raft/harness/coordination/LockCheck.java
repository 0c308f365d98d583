package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.workload.CheckResult;
import java.util.List;

/** Checks the history of the two locks, of the resource that tokens protect, and of the leases. */
final class LockCheck {
    private final ScenarioVerdict verdict;

    private LockCheck(List<Call> calls) {
        verdict = new ScenarioVerdict(LockScenario.NAME, calls);
    }

    static CheckResult check(List<Call> calls) {
        return new LockCheck(calls).result();
    }

    private CheckResult result() {
        Grants grants = new Grants(verdict.successful("acquire"), verdict);
        checkExclusion(Request.READ, grants, grants, "two clients held the lock at once");
        long fencedWrites = checkWrites(grants);
        String readWriteSummary = checkReadWriteLock();
        String handoverSummary = checkHandovers();
        String leaseSummary = LeaseCheck.check(verdict);
        return fencedWrites == 0
                ? verdict.orUndecided("no paused holder's write was fenced off; use a longer run")
                : verdict.orPassed(
                        grants.size()
                                + " exclusive grants with rising tokens, "
                                + fencedWrites
                                + " stale writes fenced off; "
                                + readWriteSummary
                                + "; "
                                + handoverSummary
                                + "; "
                                + leaseSummary);
    }

    private String checkHandovers() {
        List<Call> work = verdict.successful(HandoverClient.WORK);
        for (Call each : work) {
            if (each.response().value().equals(HandoverClient.OVERLAPPED)) {
                verdict.violated(
                        "two holders worked at once before a lease's TTL had passed", each);
            }
        }
        long outages =
                work.stream()
                        .filter(each -> ScenarioVerdict.argument(each).equals("outage"))
                        .count();
        return "a holder worked alone through "
                + outages
                + " outages and "
                + (work.size() - outages)
                + " shutdowns";
    }

    /** A downgraded lock is a read lock with a writer's token. */
    private String checkReadWriteLock() {
        Grants all = new Grants(verdict.successful("acquire-read", "acquire-write"), verdict);
        Grants writers = new Grants(verdict.successful("acquire-write"), verdict);
        checkExclusion("holds-write", writers, all, "a writer overlapped a later holder");
        checkExclusion("holds-read", all, writers, "a reader overlapped a later writer");
        long shared =
                verdict.successful("holds-read").stream()
                        .filter(belief -> all.overlapping(all.tokenOf(belief), belief).isPresent())
                        .count();
        return writers.size()
                + " write locks and "
                + (all.size() - writers.size())
                + " read locks, "
                + shared
                + " seen shared";
    }

    private void checkExclusion(String function, Grants own, Grants conflicting, String problem) {
        for (Call belief : verdict.successful(function)) {
            conflicting
                    .overlapping(own.tokenOf(belief), belief)
                    .ifPresent(successor -> verdict.violated(problem, belief, successor));
        }
    }

    /** Counts the stale writes. The history has the order in which the resource received them. */
    private long checkWrites(Grants grants) {
        long highest = Long.MIN_VALUE;
        long staleWrites = 0;
        for (Call write : verdict.successful("write")) {
            long token = grants.tokenOf(write);
            boolean stale = token < highest;
            if (stale != write.response().value().equals("fenced")) {
                verdict.violated(
                        stale ? "a stale write was accepted" : "a current write was rejected",
                        write);
            }
            staleWrites += stale ? 1 : 0;
            highest = Math.max(highest, token);
        }
        return staleWrites;
    }
}
