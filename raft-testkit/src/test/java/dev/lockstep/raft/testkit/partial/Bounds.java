package dev.lockstep.raft.testkit.partial;

import static dev.lockstep.raft.testkit.partial.GroupHistory.WRITE_INTERVAL_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.ELECTION_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.FAULT_NANOS;
import static dev.lockstep.raft.testkit.partial.Plan.MILLI;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Overloaded;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Checks one group against the rule that an automatic action must leave it better off than doing
 * nothing.
 *
 * <p>A leader cannot know that its successor is about to fail, so some transfers are mistakes. A
 * mistake costs two changes of leader, there and back, and one failover. Each must at least double
 * the wait for the next transfer. The number of mistakes is therefore logarithmic in the length of
 * the fault, and its second half has at most one.
 */
final class Bounds {
    /** The guaranteed time until a leader can commit, at the 99th percentile. */
    private static final long FAILOVER_NANOS = 4 * ELECTION_NANOS;

    /**
     * The number of doubling waits that fit in the fault, if the first is as long as a failover.
     */
    private static final int MISTAKES =
            (int) (Math.log((double) FAULT_NANOS / FAILOVER_NANOS + 1) / Math.log(2));

    private static final long HALF_NANOS = FAULT_NANOS / 2;

    private final Plan plan;
    private final GroupHistory actual;
    private final GroupHistory baseline;
    private final List<NodeId> healthy;
    private final List<String> violations = new ArrayList<>();

    private Bounds(Plan plan, GroupHistory actual, GroupHistory baseline) {
        this.plan = plan;
        this.actual = actual;
        this.baseline = baseline;
        healthy = plan.healthyFullNodes();
    }

    static List<String> violations(Plan plan, GroupHistory actual, GroupHistory baseline) {
        Bounds bounds = new Bounds(plan, actual, baseline);
        bounds.compare("", 0, MISTAKES);
        bounds.compare(" in the second half", HALF_NANOS, 1);
        bounds.checkLeaderChanges();
        bounds.checkService();
        bounds.checkBrokenLinkIsAvoided();
        return bounds.violations;
    }

    private void compare(String period, long from, int mistakes) {
        long outageNanos = mistakes * FAILOVER_NANOS;
        // One more transfer takes leadership away from the fault in the first place.
        compare(
                "leader changes" + period,
                run -> run.leaderChanges(from),
                2L * mistakes + (from == 0 ? 1 : 0));
        compare(
                "ms without writes" + period,
                run -> run.millisWithoutWrites(healthy, from),
                outageNanos / MILLI);
        compare(
                "failed writes" + period,
                run -> run.failures(healthy, from, Throwable.class),
                healthy.size() * outageNanos / WRITE_INTERVAL_NANOS);
    }

    private void compare(String what, ToLongFunction<GroupHistory> measure, long allowance) {
        long without = measure.applyAsLong(baseline);
        atMost(
                what + " (baseline " + without + ")",
                measure.applyAsLong(actual),
                without + allowance);
    }

    private void checkLeaderChanges() {
        long changes = actual.leaderChanges(0);
        atMost("leader changes", changes, 1 + 2L * MISTAKES);
        boolean nothingToGain =
                !plan.affectsOneLink()
                        && !plan.balances()
                        && plan.isHealthy(actual.leaderAt(0))
                        && (plan.preferred() == null
                                || plan.preferred().equals(actual.leaderAt(0)));
        if (nothingToGain) {
            // Lost packets block only the leader's connection, which looks like one broken link.
            // After the one attempt to avoid it, leadership returns to a preferred host.
            int oneAttempt = plan.preferred() == null ? 1 : 2;
            atMost(
                    "changes of a healthy leader",
                    changes,
                    plan.kind() == Plan.Kind.LARGE_PACKETS_LOST ? oneAttempt : 0);
        }
    }

    private void checkService() {
        // Two failovers, because many seeds go beyond the 99th percentile of one.
        atMost(
                "ms without a write on any host",
                actual.gaps(plan.nodes(), 0).max().orElseThrow() / MILLI,
                2 * FAILOVER_NANOS / MILLI);
        atMost("writes refused as overload", actual.failures(healthy, 0, Overloaded.class), 0);
        if (plan.isContinuous()) {
            long median =
                    plan.fullNodes().stream()
                            .mapToLong(node -> actual.medianMillis(node, HALF_NANOS))
                            .min()
                            .orElseThrow();
            atMost("ms per write on the fastest host", median, plan.delayMillis() / 2);
        }
        atMost(
                "hosts without a write after the fault",
                plan.fullNodes().stream()
                        .filter(node -> !actual.hasWrittenSince(node, FAULT_NANOS))
                        .count(),
                0);
    }

    /** Doing nothing must not pass: a third full voter can serve both ends of a broken link. */
    private void checkBrokenLinkIsAvoided() {
        boolean broken =
                plan.kind() == Plan.Kind.BROKEN_LINK || plan.kind() == Plan.Kind.ONE_WAY_LINK;
        if (broken && plan.isContinuous() && healthy.size() > 2) {
            atMost(
                    "late failures beside a broken link",
                    actual.failures(healthy, HALF_NANOS, Throwable.class),
                    0);
        }
    }

    private void atMost(String what, long value, long bound) {
        if (value > bound) {
            violations.add(what + ": " + value + " > " + bound);
        }
    }
}
