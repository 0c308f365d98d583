package dev.lockstep.raft.admin.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.RecentError;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FaultRemedyTest {
    @ParameterizedTest
    @EnumSource(Fault.Code.class)
    void shardsGetACommandThatAcceptsThem(Fault.Code code) {
        Fault fault = new Fault(code, "message");
        String usual = RecentError.remedyFor(code.name());

        assertThat(Descriptions.activeFault(fault, "kv", 1).remedy()).isEqualTo(usual);
        for (String group : List.of("s-0-of-2", "s-directory")) {
            assertThat(Descriptions.activeFault(fault, group, 1).remedy())
                    .contains(usual.contains("lockstep members") ? "lockstep shards hosts" : usual);
        }
    }
}
