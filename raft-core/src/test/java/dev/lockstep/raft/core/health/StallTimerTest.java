package dev.lockstep.raft.core.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Measurement of the time without progress. */
class StallTimerTest {
    @Test
    void stallIsMeasuredFromTheFirstStartOrTheLastCompletion() {
        StallTimer stall = new StallTimer();
        assertThat(stall.nanos(5)).isZero();
        stall.started(10);
        stall.started(20);
        assertThat(stall.nanos(30)).isEqualTo(20);
        stall.completed(40);
        assertThat(stall.nanos(50)).as("one still waits").isEqualTo(10);
        stall.completed(60);
        assertThat(stall.nanos(70)).isZero();
    }

    @Test
    void timerIsIdleOnlyWithoutPendingWork() {
        StallTimer stall = new StallTimer();
        stall.started(10);
        assertThat(stall.idleNanos(30)).isZero();
        stall.completed(40);
        assertThat(stall.idleNanos(50)).isEqualTo(40);
    }
}
