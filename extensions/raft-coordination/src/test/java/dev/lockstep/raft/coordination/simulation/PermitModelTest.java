package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PermitModelTest {
    @ParameterizedTest
    @CsvSource({
        "true, 5, 6, permits held",
        "false, 0, 5, is new",
        "false, 5, 4, tokens rise",
        "false, 0, 4, no successor"
    })
    void rejectsAnImpossibleSecondGrant(boolean firstIsHeld, long floor, long token, String rule) {
        PermitModel model = new PermitModel(1);
        model.granted(0, 5, 1, () -> firstIsHeld);
        assertThatThrownBy(() -> model.granted(floor, token, 1, () -> true))
                .hasMessageContaining(rule);
    }
}
