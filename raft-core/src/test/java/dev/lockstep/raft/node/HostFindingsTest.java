package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.HostFinding.Severity;
import java.io.IOException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class HostFindingsTest {
    @Test
    void checkThatThrowsIsListedAsNotCheckedWithTheReason() throws IOException {
        try (RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers("n1=h:1")
                        .storage(new MemoryStorage())
                        .transport(new MemoryNetwork().transport())
                        .start()) {
            host.reportFindings(failing("no database"));
            host.reportCertificates(failing("no key store"));
            assertThat(host.findings())
                    .filteredOn(
                            each ->
                                    each.message().contains("no database")
                                            || each.check().equals("certificates"))
                    .hasSize(2)
                    .allMatch(each -> each.severity() == Severity.NOT_CHECKED)
                    .extracting(HostFinding::message)
                    .anyMatch(message -> message.contains("no key store"));
        }
    }

    private static <T> Supplier<T> failing(String reason) {
        return () -> {
            throw new IllegalStateException(reason);
        };
    }
}
