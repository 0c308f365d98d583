package dev.lockstep.raft.testkit.report;

import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import dev.lockstep.raft.testkit.report.RunReport.Result;
import java.util.List;
import java.util.Random;

/** Builds reports of made-up runs. */
final class SampleReports {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;
    static final String MARKUP = "'\"></title><i id=x>&lt;{}";

    private static final List<String> KINDS =
            List.of(
                    "kill-one",
                    "kill-majority",
                    "pause",
                    "partition-halves",
                    "partition-one-way",
                    "clock-jump",
                    "full-disk",
                    "rolling-upgrade");

    private SampleReports() {}

    /** Has a fault with an outage every 9 seconds, and about 420 operations per second. */
    static RunReport run(int seconds) {
        Random random = new Random(1);
        RunReport report = new RunReport("register on 3 nodes").detail("Seed", 1).leader(0, "n1");
        long nextFault = 3 * SECOND;
        for (long now = 0; now < seconds * SECOND; now += random.nextLong(4 * MILLI)) {
            if (now >= nextFault) {
                long outage = random.nextLong(2 * SECOND);
                report.fault(
                                KINDS.get(random.nextInt(KINDS.size())),
                                "on n2",
                                now,
                                now + 4 * SECOND)
                        .operation(Outcome.UNKNOWN, now, now + outage / 2)
                        .operation(Outcome.FAILED, now, now + outage / 3)
                        .operation(Outcome.OK, now, now + outage)
                        .leader(now, null)
                        .leader(now + outage, "n" + random.nextInt(1, 4));
                now += outage;
                nextFault += 9 * SECOND;
            }
            report.operation(
                    Outcome.OK, now, now + (long) (3e6 * Math.exp(random.nextGaussian() / 2)));
        }
        return report.check("Final state", Result.PASSED, "all replicas agree");
    }

    static RunReport staleRead() {
        return run(10).check(
                        "Linearizability",
                        Result.FAILED,
                        "get k returned a stale value",
                        List.of(
                                operation("get k", "1", 5, 6),
                                operation("set k 1", "OK", 0, 1),
                                operation("set k 2", "OK", 2, 4),
                                new Operation<>(
                                        7,
                                        "set k 3",
                                        null,
                                        Outcome.UNKNOWN,
                                        3,
                                        Operation.NEVER,
                                        3 * MILLI,
                                        SECOND)));
    }

    static RunReport withTextEverywhere(String text) {
        return new RunReport(text)
                .detail(text, text)
                .leader(0, text)
                .fault(text, text, 0, SECOND)
                .check(text, Result.PASSED, text)
                .check(text, Result.FAILED, text, List.of(operation(text, text, 0, 1)));
    }

    static Operation<String, String> operation(String input, String output, int from, int to) {
        return new Operation<>(from, input, output, Outcome.OK, from, to, from * MILLI, to * MILLI);
    }
}
