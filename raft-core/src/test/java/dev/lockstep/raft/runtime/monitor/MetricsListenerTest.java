package dev.lockstep.raft.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetricsListenerTest {
    @Test
    void differenceWithoutAMajorityCountsAsAFaultSoThatItRaisesAnAlert() {
        List<Fault.Code> faults = new ArrayList<>();
        RaftMetrics metrics =
                new RaftMetrics() {
                    @Override
                    public void faulted(Fault.Code code) {
                        faults.add(code);
                    }
                };
        new MetricsListener(NodeId.of("n1"), metrics).statesDiffer(GroupId.of("g"), 7, "hashes");
        assertThat(faults).containsExactly(Fault.Code.STATE_DIVERGED);
    }
}
