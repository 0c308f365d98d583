package com.example.inventory;

import dev.lockstep.raft.harness.Harness;
import dev.lockstep.raft.harness.nemesis.Nemeses;
import dev.lockstep.raft.harness.workload.Workloads;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class InventoryHarnessIT {
    @Test
    void stockIsLinearizableUnderFaults() throws Exception {
        Harness.builder(new InventoryApplication(), InventoryClient::new)
                .workloads(List.of(Workloads.counter()))
                .nemeses(Nemeses.parse("kill-one,partition-leader,pause"))
                .duration(Duration.ofSeconds(30))
                .build()
                .run()
                .assertPassed();
    }
}
