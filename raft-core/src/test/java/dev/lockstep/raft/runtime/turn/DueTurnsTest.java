package dev.lockstep.raft.runtime.turn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.Clock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DueTurnsTest {
    @ParameterizedTest
    @CsvSource({
        "1, 31, 0, false",
        "1, 32, 0, true",
        "30, 2, 0, false",
        "31, 2, 0, true",
        "96, 1, 0, false",
        "8, 8, 1, true",
        "8, 8, 10, false"
    })
    void hostIsBusyOnlyWhileManyWritesShareRecentBatches(
            int loops, int writesPerBatch, long millisApart, boolean isBusy) {
        DueTurns last = null;
        long nowNanos = 0;
        for (int loop = 0; loop < loops; loop++) {
            last = new DueTurns(last);
            nowNanos += millisApart * 1_000_000;
            for (int write = 0; write < writesPerBatch; write++) {
                last.countWrite(nowNanos);
            }
            last.runAll(Clock.SYSTEM);
        }

        assertThat(last.isBusy(nowNanos)).isEqualTo(isBusy);
        assertThat(last.isBusy(nowNanos + 25_000_000)).isFalse();
    }
}
