package dev.lockstep.raft.benchmarks.replication.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LoadGeneratorTest {
    private final AtomicLong nanoTime = new AtomicLong();

    @Test
    void openLoopChargesAStallToEveryOperationThatItDelays() throws Exception {
        Measurement result = run(Load.openLoop(1_000), () -> take(nanoTime.get() == 0 ? 1_000 : 0));

        assertThat(result.operations()).isEqualTo(1_000);
        assertThat(result.p50Millis()).isBetween(499.0, 502.0);
        assertThat(result.p99Millis()).isBetween(989.0, 992.0);
        assertThat(result.overloaded()).isFalse();
    }

    @Test
    void openLoopWaitsUntilEachOperationIsDue() throws Exception {
        Measurement result = run(Load.openLoop(10), () -> take(1));

        assertThat(result.operations()).isEqualTo(10);
        assertThat(nanoTime.get()).isEqualTo(901_000_000);
    }

    @Test
    void openLoopReportsARateThatIsNotSustained() throws Exception {
        assertThat(run(Load.openLoop(1_000), () -> take(100)).overloaded()).isTrue();
    }

    @Test
    void closedLoopIncludesTheOperationThatEndsAfterTheDeadline() throws Exception {
        Measurement result = run(Load.parse("1x8"), () -> take(400));

        assertThat(result.operations()).isEqualTo(3);
        assertThat(result.seconds()).isEqualTo(1.2);
    }

    @Test
    void malformedCellsAreRejected() {
        for (String cell : List.of("64", "0x256", "1x7", "1x262145", "-1x256")) {
            assertThatThrownBy(() -> Load.parse(cell)).hasMessageContaining("IN_FLIGHTxBYTES");
        }
    }

    private CompletableFuture<?> take(long millis) {
        return CompletableFuture.completedFuture(nanoTime.addAndGet(millis * 1_000_000));
    }

    private Measurement run(Load load, LoadGenerator.Operation operation) throws Exception {
        return new LoadGenerator(load, operation, nanoTime::get, nanoTime::addAndGet)
                .run(Duration.ofSeconds(1), Long.MAX_VALUE, 1);
    }
}
