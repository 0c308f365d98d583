package dev.lockstep.raft.testkit;

import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * One scheduled fault. All faults are drawn before a run starts, so that the run can be replayed
 * with some of them omitted.
 *
 * @param number the position in the run's schedule, starting at 1
 * @param atNanos the virtual start time
 * @param kind the kind of fault
 * @param leader whether to target the leader, if there is one at that time
 * @param victim the zero-based index of the machine to target otherwise
 * @param lastsNanos the duration of the fault
 * @param dice the seed for the fault's remaining random choices
 */
record FaultAction(
        int number,
        long atNanos,
        FaultKind kind,
        boolean leader,
        int victim,
        long lastsNanos,
        long dice) {
    private static final double SECOND = 1e9;

    /** Faults are biased towards the leader, where they expose the most bugs. */
    private static final double LEADER_CHANCE = 0.4;

    private static final long MAX_LASTS_NANOS = 4_000_000_000L;

    /** Draws a plan's faults between two times, in time order. */
    static List<FaultAction> drawn(FaultPlan plan, SeededRandom seed, long from, long to) {
        List<FaultAction> drawn = new ArrayList<>();
        for (Map.Entry<FaultKind, Double> each : plan.meanSeconds().entrySet()) {
            SeededRandom random = seed.fork("nemesis " + each.getKey());
            long at = from;
            while (true) {
                at += (long) ((0.1 + 1.8 * random.nextDouble()) * each.getValue() * SECOND);
                if (at >= to) {
                    break;
                }
                drawn.add(
                        new FaultAction(
                                0,
                                at,
                                each.getKey(),
                                random.chance(LEADER_CHANCE),
                                random.nextInt(plan.nodes() + plan.spares()),
                                1 + random.nextLong(MAX_LASTS_NANOS),
                                random.nextLong()));
            }
        }
        drawn.sort(Comparator.comparingLong(FaultAction::atNanos).thenComparing(FaultAction::kind));
        for (int i = 0; i < drawn.size(); i++) {
            drawn.set(i, drawn.get(i).numbered(i + 1));
        }
        return drawn;
    }

    private FaultAction numbered(int its) {
        return new FaultAction(its, atNanos, kind, leader, victim, lastsNanos, dice);
    }

    @Override
    public String toString() {
        return String.format(
                "%3d. %s  %s, %s, for up to %s",
                number,
                VirtualTime.seconds(atNanos),
                kind,
                leader ? "the leader, else n" + (victim + 1) : "n" + (victim + 1),
                VirtualTime.seconds(lastsNanos));
    }
}
