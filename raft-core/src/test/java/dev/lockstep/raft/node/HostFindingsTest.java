package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.HostFinding.Severity;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class HostFindingsTest {
    @Test
    void checkThatThrowsIsListedAsNotCheckedWithTheReason() throws IOException {
        try (RaftHost host = start()) {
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

    @Test
    void omittedSourceIsNotCalledAndLeavesNoPlaceholder() throws IOException {
        try (RaftHost host = start()) {
            Supplier<List<HostFinding>> omitted = failing("was called");
            host.reportFindings(omitted);
            host.reportFindings(() -> List.of(HostFinding.ok("backup", "is recent")));
            List<String> expected = new ArrayList<>(HostFinding.CHECKS);
            expected.removeAll(List.of("clock", "versions"));
            assertThat(host.findingsWithout(omitted))
                    .extracting(HostFinding::check)
                    .hasSameElementsAs(expected);
        }
    }

    private static RaftHost start() throws IOException {
        return RaftHost.builder()
                .cluster("test")
                .node("n1")
                .peers("n1=h:1")
                .storage(new MemoryStorage())
                .transport(new MemoryNetwork().transport())
                .start();
    }

    private static <T> Supplier<T> failing(String reason) {
        return () -> {
            throw new IllegalStateException(reason);
        };
    }
}
