package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.lease.LeaseNames;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class UpkeepTest {
    private final CoordinationMachine machine = new CoordinationMachine();

    @Test
    void quotasLeasesAndExpiryAreUpkeepAndDataIsNot() {
        assertThat(
                        List.of(
                                Quota.set(1 << 20),
                                LeaseTable.grant(Duration.ofSeconds(5)),
                                LeaseTable.renew(List.of()),
                                LeaseNames.record(1, "client"),
                                InspectionFormat.revoke(1),
                                MapFormat.expire()))
                .allMatch(machine::isUpkeep);
        assertThat(machine.isUpkeep(CounterTable.set("orders", 1))).isFalse();
        assertThat(machine.isUpkeep(PermitTable.acquire(1, 1, PermitRequest.lock("n1"), 0, false)))
                .isFalse();
    }
}
