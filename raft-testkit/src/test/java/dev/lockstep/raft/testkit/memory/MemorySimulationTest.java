package dev.lockstep.raft.testkit.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.testkit.sim.SimulationError;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
