package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.workload.CheckResult;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks that every watch delivered one common sequence of writes, without gaps or duplicates. The
 * sequence consists of all writes that were acknowledged or that any watcher saw.
 */
final class WatchCheck {
    private final ScenarioVerdict verdict;
    private final Map<Write, Call> puts = new HashMap<>();
    private final NavigableMap<Long, Call> byRevision = new TreeMap<>();
    private final Map<Write, Call> byWrite = new HashMap<>();
    private final Map<Integer, List<Call>> watchers = new TreeMap<>();
    private long lastAcknowledged;
    private long restarts;
    private long skipped;

    private record Write(String key, String value) {
        static Write of(Call call) {
            return new Write(call.request().key(), ScenarioVerdict.argument(call));
        }
    }

    private WatchCheck(List<Call> calls) {
        verdict = new ScenarioVerdict(WatchScenario.NAME, calls);
    }

    static CheckResult check(List<Call> calls) {
        WatchCheck check = new WatchCheck(calls);
        calls.forEach(check::index);
        check.checkWrites();
        check.watchers.values().forEach(check::checkWatcher);
        return check.result();
    }

    private void index(Call call) {
        if (call.request().function().equals("put")) {
            puts.put(Write.of(call), call);
            if (call.response().isOk()) {
                lastAcknowledged = Math.max(lastAcknowledged, revision(call));
                addToSequence(call);
            }
        } else if (call.response().isOk()) {
            watchers.computeIfAbsent(call.client(), client -> new ArrayList<>()).add(call);
            if (call.request().isRead()) {
                addToSequence(call);
            }
        }
    }

    private void addToSequence(Call call) {
        Call sameRevision = byRevision.putIfAbsent(revision(call), call);
        if (sameRevision != null && !Write.of(sameRevision).equals(Write.of(call))) {
            verdict.violated("two writes have the same revision", call, sameRevision);
        }
        Call sameWrite = byWrite.putIfAbsent(Write.of(call), call);
        if (sameWrite != null && revision(sameWrite) != revision(call)) {
            verdict.violated("one write has two revisions", call, sameWrite);
        }
    }

    private void checkWrites() {
        Call latest = null;
        for (Call seen : byRevision.values()) {
            Call put = puts.get(Write.of(seen));
            if (put == null || put.response().outcome() == Outcome.FAILED) {
                verdict.violated("a watcher saw a write that failed or was never made", seen);
            } else if (latest == null || put.startNanos() > latest.startNanos()) {
                latest = put;
            } else if (seen.endNanos() < latest.startNanos()) {
                verdict.violated("a later write has a lower revision", latest, seen);
            }
        }
    }

    private void checkWatcher(List<Call> calls) {
        Call previous = calls.get(0);
        for (Call call : calls.subList(1, calls.size())) {
            long position = revision(previous);
            Map.Entry<Long, Call> next = byRevision.higherEntry(position);
            if (!call.request().isRead() && revision(call) >= position) {
                restarts++;
                skipped += byRevision.subMap(position, false, revision(call), true).size();
            } else if (revision(call) <= position) {
                verdict.violated("an event was repeated or out of order", call, previous);
            } else if (next != null && next.getKey() < revision(call)) {
                verdict.violated("a watcher missed a write", call, previous, next.getValue());
            }
            previous = call;
        }
        if (revision(previous) < lastAcknowledged) {
            verdict.violated(
                    "a watcher never reached the acknowledged revision " + lastAcknowledged,
                    previous);
        }
    }

    private CheckResult result() {
        if (lastAcknowledged == 0 || watchers.size() < 2) {
            return verdict.orUndecided("the check needs a successful write and two watchers");
        }
        String compactions =
                restarts + " restarts after a reported compaction skipped " + skipped + " events";
        if (2 * skipped >= (long) byRevision.size() * watchers.size()) {
            return verdict.orUndecided("the watchers saw too little: " + compactions);
        }
        return verdict.orPassed(
                watchers.size()
                        + " watchers agree on "
                        + byRevision.size()
                        + " writes"
                        + (restarts == 0 ? "" : "; " + compactions));
    }

    private static long revision(Call call) {
        return ScenarioVerdict.number(call.response().value(), call);
    }
}
