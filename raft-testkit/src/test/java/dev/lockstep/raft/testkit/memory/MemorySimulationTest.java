package dev.lockstep.raft.testkit.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.engine.SimulationError;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Overloads three hosts, one of which may have a slow disk, link or state machine. It restarts one
 * host under load, so that it catches up from the log or a snapshot, and later restarts all three.
 * A seed draws the numbers of groups and core loops, the sizes of commands, results and state, and
 * the use of sessions and events. Options have their defaults, except that half of the seeds keep
 * no log before a snapshot.
 *
 * <p>A run has up to 40 groups in virtual time. Budgets are 1 or 2 MiB, and commands, results,
 * appends and snapshot chunks are at most 1/32 of that. {@code -Dlockstep.seed=S} replays one seed.
 * The checks are:
 *
 * <ul>
 *   <li>After every event, a host's charges are within its budget plus one such item per use.
 *   <li>The payloads that are reachable from a host are within the same bound. A violation names
 *       the fields that hold them.
 *   <li>An idle host is charged only for cached entries and events, and a host that is closed under
 *       load for nothing.
 *   <li>The load causes no election, unless a disk is slow, and does not starve a group that has no
 *       load.
 *   <li>A light writer in that group is never refused as {@code Overloaded}, even right after a
 *       burst on its host.
 *   <li>After the load and after the restart, every group completes a write and a read on every
 *       host.
 * </ul>
 */
@Tag("slow")
@Tag("simulation")
class MemorySimulationTest {
    private static final int SEEDS =
            Integer.getInteger(
                    "lockstep.memory.seeds", Boolean.getBoolean("lockstep.long") ? 100 : 12);

    @Test
    void hostsStayWithinTheirBudgetAndMakeProgress() throws IOException {
        Long only = Long.getLong("lockstep.seed");
        if (only != null) {
            new MemorySimulation(only).run();
            return;
        }
        Set<String> reached = new HashSet<>();
        List<String> violations = new ArrayList<>();
        for (long seed = 1; seed <= SEEDS; seed++) {
            MemorySimulation simulation = new MemorySimulation(seed);
            try {
                reached.addAll(simulation.run());
                System.out.println("seed " + seed + ", " + simulation);
            } catch (SimulationError error) {
                violations.add("-Dlockstep.seed=" + seed + ": " + error.getMessage());
                System.out.println(violations.get(violations.size() - 1));
            }
        }
        assertThat(violations).isEmpty();
        assertThat(reached)
                .contains(
                        MemorySimulation.REJECTED,
                        MemorySimulation.INSTALLED_SNAPSHOT,
                        MemorySimulation.HALF_USED);
    }
}
