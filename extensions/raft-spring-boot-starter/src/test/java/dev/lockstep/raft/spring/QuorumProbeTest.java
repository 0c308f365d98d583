package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.state.lease.PermitTable;
import org.junit.jupiter.api.Test;

class QuorumProbeTest {
    @Test
    void queryIsWhatTheEncoderWrites() {
        assertThat(QuorumProbe.QUERY).isEqualTo(PermitTable.grants(0));
    }
}
