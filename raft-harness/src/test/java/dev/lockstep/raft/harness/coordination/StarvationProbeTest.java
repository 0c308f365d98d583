package dev.lockstep.raft.harness.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StarvationProbeTest {
    @ParameterizedTest
    @CsvSource({
        "10, 1.0, 0.95, false",
        "10, 0.6, 0.1, false",
        "10, -1, 0.5, false",
        "10, 1.0, 0.5, true",
        "600, 0.1, 0.1, true"
    })
    void onlyStallsAndCompetitionForCpuCountAsStarvation(
            long delayMillis, double load, double ownLoad, boolean starved) {
        assertThat(StarvationProbe.cause(delayMillis * 1_000_000, load, ownLoad).isPresent())
                .isEqualTo(starved);
    }
}
