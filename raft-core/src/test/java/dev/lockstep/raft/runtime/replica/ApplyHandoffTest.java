package dev.lockstep.raft.runtime.replica;

import static dev.lockstep.raft.runtime.replica.ApplyHandoff.INTERVAL_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ApplyHandoffTest {
    private static final long START_NANOS = 10 * INTERVAL_NANOS;

    private static final long CROWDED_INTERVAL_NANOS = 100_000_000;

    private int starts;
    private boolean crowded;
    private final ApplyHandoff handoff = new ApplyHandoff();

    private void endOfTurn(long queued, long awaited, boolean expectsMore, long nowNanos) {
        starts +=
                handoff.tryStartBatches(
                                queued,
                                awaited,
                                expectsMore,
                                ApplyHandoff.intervalNanos(crowded, Duration.ofMillis(1600)),
                                nowNanos)
                        ? 1
                        : 0;
    }

    @BeforeEach
    void startFirstBatchAndQueueSecond() {
        endOfTurn(1, 0, true, START_NANOS);
        endOfTurn(2, 0, true, START_NANOS + 1);
        assertThat(starts).isEqualTo(1);
    }

    @Test
    void queuedBatchesStartTogetherAfterTheInterval() {
        endOfTurn(3, 0, true, START_NANOS + INTERVAL_NANOS - 1);
        assertThat(starts).isEqualTo(1);
        endOfTurn(3, 0, true, START_NANOS + INTERVAL_NANOS);
        endOfTurn(3, 0, true, START_NANOS + 2 * INTERVAL_NANOS);
        assertThat(starts).isEqualTo(2);
    }

    @Test
    void awaitedBatchStartsAtOnce() {
        endOfTurn(2, 2, true, START_NANOS + 2);
        assertThat(starts).isEqualTo(2);
    }

    @Test
    void lastBatchOfABurstStartsAtOnce() {
        endOfTurn(3, 0, false, START_NANOS + 2);
        assertThat(starts).isEqualTo(2);
    }

    @Test
    void crowdedLoopDelaysOnlyBatchesThatNothingAwaits() {
        crowded = true;
        endOfTurn(3, 0, true, START_NANOS + CROWDED_INTERVAL_NANOS - 1);
        assertThat(starts).isEqualTo(1);
        endOfTurn(3, 0, true, START_NANOS + CROWDED_INTERVAL_NANOS);
        assertThat(starts).isEqualTo(2);
        endOfTurn(4, 4, true, START_NANOS + CROWDED_INTERVAL_NANOS + 1);
        endOfTurn(5, 4, false, START_NANOS + CROWDED_INTERVAL_NANOS + 2);
        assertThat(starts).isEqualTo(4);
    }
}
