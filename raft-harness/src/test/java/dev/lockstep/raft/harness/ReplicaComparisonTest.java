package dev.lockstep.raft.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ReplicaComparisonTest {
    @Test
    void oneMissingDigestDoesNotHideADifference() throws Exception {
        assertThat(compare(node -> node.equals("n3") ? null : node).summary())
                .contains("n3: no state digest")
                .endsWith("FAILED: replicas");
    }

    @Test
    void applicationWithoutDigestsIsNotCompared() throws Exception {
        RunResult result = compare(node -> null);
        assertThat(result.checks()).isEmpty();
        assertThat(result.report().toHtml()).contains("not compared");
    }

    private static RunResult compare(Function<String, String> digest) throws Exception {
        MemoryBackend backend = new MemoryBackend();
        backend.digest = digest;
        Findings findings = new Findings("test");
        Path unused = Path.of("unused");
        ReplicaComparison.addTo(
                findings,
                backend.create(backend, List.of("n1", "n2", "n3"), unused),
                Duration.ZERO);
        return findings.toResult(unused);
    }
}
