package dev.lockstep.raft.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.logging.HostLog;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class ClockOffsetWarningTest {
    @Test
    void lastingOffsetIsLoggedEveryTenMinutes() {
        GroupId group = GroupId.of("g");
        HostLog host = new HostLog(NodeId.of("n1"), () -> 0);
        ClockOffsetWarning warning =
                new ClockOffsetWarning(group, new GroupLogger(host, group, new GroupView()));
        try (LoggedLines lines = new LoggedLines(ClockOffsetWarning.class)) {
            warning.measured(0, 5_000);
            warning.measured(0, 900);
            warning.measured(0, 5_000);
            assertThat(lines.warnings()).isEmpty();

            warning.measured(0, 5_000);
            warning.measured(Duration.ofMinutes(9).toNanos(), 6_000);
            warning.measured(Duration.ofMinutes(10).toNanos(), -7_000);
            assertThat(lines.warnings())
                    .satisfiesExactly(
                            line -> assertThat(line).contains("5000 ms ahead of"),
                            line -> assertThat(line).contains("7000 ms behind"));
        }
    }
}
