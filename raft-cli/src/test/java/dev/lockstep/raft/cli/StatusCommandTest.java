package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.FaultInfo;
import dev.lockstep.raft.admin.api.MemoryInfo;
import dev.lockstep.raft.admin.api.QuotaInfo;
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
    void quotasAreShownFromHalfFull() {
        List<QuotaInfo> quotas =
                List.of(
                        new QuotaInfo("g", "data", 3 << 20, 4 << 20),
                        new QuotaInfo("g", "leases", 1, 4 << 20));
        assertThat(StatusCommand.quotaNotes(new MemoryInfo(1, 0, Map.of(), quotas)))
                .containsExactly("group g uses 75% of its data quota of 4,096 KiB");
    }

    @Test
    void memoryNamesTheLargestUse() {
        Map<String, Long> uses = Map.of("log", 1L << 20, "cache", 4L << 20);
        assertThat(StatusCommand.memory(new MemoryInfo(32 << 20, 5 << 20, uses, List.of())))
                .isEqualTo("5/32 MiB (cache 4)");
        assertThat(StatusCommand.memory(null)).isEqualTo("-");
    }
}
