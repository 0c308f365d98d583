package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.FaultInfo;
import dev.lockstep.raft.admin.api.MemoryInfo;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
    @Test
    void faultIsPrintedOnceWithItsGroupAndRemedy() {
        FaultInfo fault = new FaultInfo("BUG", "g", "It broke.", "Report it.", true, 0, 1);
        List<String> problems = List.of("g has a fault: BUG: It broke.", "h has no leader");
        assertThat(StatusCommand.notes(problems, null, List.of(fault)))
                .containsExactly("h has no leader", "group g: BUG: It broke. Remedy: Report it.");
    }

    @Test
    void memoryNamesTheLargestUse() {
        Map<String, Long> uses = Map.of("log", 1L << 20, "cache", 4L << 20);
        assertThat(StatusCommand.memory(new MemoryInfo(32 << 20, 5 << 20, uses)))
                .isEqualTo("5/32 MiB (cache 4)");
        assertThat(StatusCommand.memory(null)).isEqualTo("-");
    }
}
