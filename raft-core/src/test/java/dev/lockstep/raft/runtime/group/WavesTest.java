package dev.lockstep.raft.runtime.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WavesTest {
    private static final long MILLI = 1_000_000;
    private static final int WEIGHT = 320;

    private final Waves waves = new Waves();
    private long now;

    private void start(int proposals) {
        waves.started(proposals, (long) proposals * WEIGHT, now);
    }

    private void commit(int waiting) {
        now += MILLI;
        if (waves.awaitsCommit()) {
            waves.committed(waiting, now);
        }
    }

    @Test
    void loneCallerNeverWaits() {
        for (int i = 0; i < 10; i++) {
            assertThat(waves.needed(1, now)).isEqualTo(1);
            start(1);
            assertThat(waves.needed(0, now)).as("no timer is needed").isEqualTo(1);
            commit(0);
        }
    }

    @Test
    void firstWriteAfterAPauseDoesNotWait() {
        start(50);
        commit(0);
        assertThat(waves.needed(1, now + MILLI)).isEqualTo(1);
    }

    @Test
    void loneWriteDoesNotWaitForAWaveWhoseEndIsNoticedLate() {
        start(1);
        now += 500 * MILLI;
        commit(1);
        assertThat(waves.needed(1, now)).isEqualTo(1);
    }

    @Test
    void nextWaveTakesTheWaitingAndTheAnsweredCallers() {
        start(4);
        assertThat(waves.needed(8, now)).isGreaterThan(8);
        commit(8);
        assertThat(waves.needed(8, now)).isEqualTo(12);
    }

    @Test
    void largeWavesOverlap() {
        start(500);
        assertThat(waves.needed(100, now)).isBetween(101, 250);
    }

    @Test
    void largeCommandsNeverWait() {
        waves.started(8, 8 * 65_536, now);
        assertThat(waves.needed(1, now)).isEqualTo(1);
    }

    private int delayedAmong(int batches) {
        return delayedAmong(batches, 5);
    }

    /** Runs waves whose callers do not return in time, and counts those that delayed a call. */
    private int delayedAmong(int batches, int size) {
        int delayed = 0;
        for (int i = 0; i < batches; i++) {
            start(size);
            commit(0);
            if (waves.needed(1, now) > 1) {
                delayed++;
                now = waves.deadlineNanos();
            }
        }
        return delayed;
    }

    @Test
    void callersThatDoNotReturnAreRarelyAwaited() {
        assertThat(delayedAmong(1_000)).isLessThan(15);
        assertThat(delayedAmong(10_000)).isBetween(5, 15);
    }

    @Test
    void lateWavesAreMissesOnlyBelowHalfTheLimit() {
        assertThat(delayedAmong(1_000, 64)).isEqualTo(1_000);
        assertThat(delayedAmong(1_000, 63)).isLessThan(15);
    }

    @Test
    void wavesResumeOnceCallersReturn() {
        assertThat(delayedAmong(5_000)).isPositive();
        int awaited = 0;
        for (int i = 0; i < 2_000; i++) {
            start(5);
            commit(0);
            awaited += waves.needed(1, now) == 5 ? 1 : 0;
        }
        assertThat(awaited).isGreaterThan(950);
    }

    @Test
    void pausesBetweenBurstsAreNoMisses() {
        for (int i = 0; i < 100; i++) {
            start(5);
            commit(0);
            assertThat(waves.needed(0, now)).isEqualTo(5);
            now = waves.deadlineNanos();
            assertThat(waves.needed(0, now)).isEqualTo(1);
        }
    }
}
