package dev.lockstep.raft.testkit.partial;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.engine.SimulationError;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/**
 * Runs each seed with and without voluntary transfers, and checks the {@link Bounds}.
 *
 * <p>A seed draws the fault, three or five hosts, a witness, priorities, one or three groups, and
 * periodic balancing. Each full host writes to each group twice a second.
 *
 * <p>In the baseline without voluntary transfers, the network makes every follower report a stall
 * and drops {@code ReachProbe}. A mistaken transfer may cost two leader changes and four election
 * timeouts of writes. If each at least doubles the next wait, a run has at most four, and its
 * second half one. The checks are:
 *
 * <ul>
 *   <li>Leader changes, time without writes and failed writes exceed the baseline's by no more than
 *       those mistakes cost.
 *   <li>Over all seeds, the time without writes is less than the baseline's.
 *   <li>A faulty follower does not move a healthy leader, apart from one attempt if it loses large
 *       packets, and the return to a preferred host after it.
 *   <li>No replica halts, no healthy host refuses a write as {@code Overloaded}, and no group stops
 *       for eight election timeouts.
 *   <li>Under a continuous fault, writes run at the pace of the healthy majority, and leadership
 *       avoids a broken link.
 * </ul>
 *
 * <p>The faults are flapping, pauses, crashes, lost large packets, a slow, broken or one-way link,
 * and a slow disk. The simulation has no remote clients and no quiescent groups.
 */
class PartialFaultTest {
    private static final int QUICK_SEEDS = Plan.Kind.values().length;
    private static final int SEEDS =
            Integer.getInteger(
                    "lockstep.partial.seeds", Boolean.getBoolean("lockstep.long") ? 320 : 24);

    private final List<String> violations = new ArrayList<>();
    private long outageMillis;
    private long baselineOutageMillis;

    @Test
    @Tag("slow")
    void eachKindOfFaultStaysWithinTheBounds() throws IOException {
        Long only = Long.getLong("lockstep.seed");
        run(only == null ? LongStream.range(0, QUICK_SEEDS) : LongStream.of(only));
    }

    /** Each of these seeds has found a needless transfer. */
    @Test
    @Tag("slow")
    @Tag("simulation")
    @DisabledIfSystemProperty(named = "lockstep.seed", matches = ".+")
    void regressionSeedsStayWithinTheBounds() throws IOException {
        run(LongStream.of(115, 179, 184, 202, 266, 358));
    }

    @Test
    @Tag("slow")
    @Tag("simulation")
    @DisabledIfSystemProperty(named = "lockstep.seed", matches = ".+")
    void transfersLeaveGroupsBetterOffOverManySeeds() throws IOException {
        run(LongStream.range(QUICK_SEEDS, SEEDS));
        assertThat(outageMillis).as("ms without writes").isLessThan(baselineOutageMillis);
    }

    private void run(LongStream seeds) throws IOException {
        for (long seed : seeds.toArray()) {
            Plan plan = Plan.of(seed);
            try {
                compare(plan);
            } catch (RuntimeException | AssertionError error) {
                throw new SimulationError(plan.toString(), error);
            }
        }
        System.out.printf(
                "%d ms without writes; baseline %d ms%n", outageMillis, baselineOutageMillis);
        assertThat(violations).as("replay one with -Dlockstep.seed=S").isEmpty();
    }

    private void compare(Plan plan) throws IOException {
        List<GroupHistory> actual = PartialFaultSimulation.run(plan, true);
        List<GroupHistory> baseline = PartialFaultSimulation.run(plan, false);
        for (int i = 0; i < plan.groups(); i++) {
            outageMillis += actual.get(i).millisWithoutWrites(plan.healthyFullNodes(), 0);
            baselineOutageMillis += baseline.get(i).millisWithoutWrites(plan.healthyFullNodes(), 0);
            List<String> found = Bounds.violations(plan, actual.get(i), baseline.get(i));
            if (!found.isEmpty()) {
                violations.add(
                        "%n%s%n  g%d: %s%n  leaders %s%n  baseline %s"
                                .formatted(plan, i, found, actual.get(i), baseline.get(i)));
            }
        }
    }
}
