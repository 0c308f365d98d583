package dev.lockstep.raft.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HostFinding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ComparisonsTest {
    private static final List<HostFinding> PASSED = List.of(HostFinding.ok("clock", "equal"));

    private final List<CompletableFuture<Void>> started = new ArrayList<>();
    private long nowNanos;
    private final Comparisons comparisons =
            new Comparisons(
                    () -> {
                        started.add(new CompletableFuture<>());
                        return started.get(started.size() - 1);
                    },
                    () -> nowNanos);

    @Test
    void resultThatIsMissingOrOldIsNotChecked() {
        assertThat(comparisons.get()).allMatch(ComparisonsTest::isNotChecked).isNotEmpty();
        comparisons.update(PASSED);
        nowNanos += Duration.ofMinutes(5).toNanos() - 1;
        assertThat(comparisons.get()).isEqualTo(PASSED);
        nowNanos++;
        assertThat(comparisons.get()).allMatch(ComparisonsTest::isNotChecked).isNotEmpty();
    }

    @Test
    void readersStartOneComparisonAtATimeAndAgainAfterAFailure() {
        comparisons.get();
        comparisons.get();
        assertThat(started).hasSize(1);
        started.get(0).completeExceptionally(new IllegalStateException());
        comparisons.get();
        assertThat(started).hasSize(2);
        comparisons.update(PASSED);
        started.get(1).complete(null);
        comparisons.get();
        assertThat(started).hasSize(2);
        nowNanos += Duration.ofSeconds(5).toNanos();
        comparisons.get();
        assertThat(started).hasSize(3);
    }

    private static boolean isNotChecked(HostFinding finding) {
        return finding.severity() == HostFinding.Severity.NOT_CHECKED;
    }
}
