package dev.lockstep.raft.runtime.turn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.Clock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DueTurnsTest {
    @ParameterizedTest
    @CsvSource({"31, 2, false", "32, 1, true"})
    void loopIsBusyOnlyAfterManyWritesInOneBatch(int writesPerBatch, int batches, boolean isBusy) {
        DueTurns turns = new DueTurns();
        for (int batch = 0; batch < batches; batch++) {
            for (int write = 0; write < writesPerBatch; write++) {
                turns.countWrite(0);
            }
            turns.runAll(Clock.SYSTEM);
        }

        assertThat(turns.isBusy(0)).isEqualTo(isBusy);
        assertThat(turns.isBusy(25_000_000)).isFalse();
    }
}
