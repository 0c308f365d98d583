package dev.lockstep.raft.testkit.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import org.junit.jupiter.api.Test;

class ValuesTest {
    @Test
    void showsTextAroundTheFirstDifference() {
        String prefix = "x".repeat(500);
        assertThat(
                        Values.difference(
                                "a", Payload.of(prefix + "12"), "b", Payload.of(prefix + "13")))
                .contains("a: \"...xx", "x12\"", "x13\"", "at character 501")
                .hasSizeLessThan(200);
    }

    @Test
    void showsBinaryValuesInHexadecimal() {
        assertThat(Values.difference("a", Payload.of(10), "b", Payload.of(11)))
                .contains("0x000000000000000a (the long 10)", "(the long 11)", "at byte 7");
        assertThat(Values.show(Payload.wrap(new byte[] {-1, 65}))).isEqualTo("0xff41 (2 bytes)");
    }

    @Test
    void emptyValueDiffersAtTheStart() {
        assertThat(Values.difference("a", Payload.EMPTY, "b", Payload.of("ok")))
                .contains("a: \"\"", "at character 0");
    }
}
