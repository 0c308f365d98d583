package dev.lockstep.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class TokenPollerTest {
    @Test
    void renewsOnlyForValidChangesAndOutlastsFailures() {
        var tokens = Arrays.asList("a", "", null, "b", "b").iterator();
        List<String> renewed = new ArrayList<>();
        try (TokenPoller poller = new TokenPoller(tokens::next, "a", renewed::add)) {
            for (int i = 0; i < 6; i++) {
                poller.poll();
            }
        }
        assertThat(renewed).containsExactly("b");
    }
}
