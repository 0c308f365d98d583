package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.runtime.LoggedLines;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LostOrderWarningTest {
    record Hashed(Set<String> users, Map<String, Long> prices) {
        Hashed {
            users = Set.copyOf(users);
            prices = Map.copyOf(prices);
        }
    }

    record Ordered(Set<String> users, Map<String, Long> prices) {
        Ordered {
            users = new LinkedHashSet<>(users);
            prices = Collections.unmodifiableMap(prices);
        }
    }

    private static <T> List<String> warningsOfTwoDecodes(Class<T> type, T value) {
        LoggedLines events = new LoggedLines(JsonCodecs.class, Level.WARN);
        try (events) {
            Codec<T> codec = JsonCodecs.of(type);
            assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
            assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
        }
        return events.messages();
    }

    @Test
    void copyIntoAHashTableIsReportedOnce() {
        assertThat(warningsOfTwoDecodes(Hashed.class, new Hashed(Set.of("u"), Map.of("p", 1L))))
                .satisfiesExactly(
                        warning -> assertThat(warning).contains("Hashed", "\"users\""),
                        warning -> assertThat(warning).contains("Hashed", "\"prices\""));
    }

    @Test
    void copyThatKeepsTheOrderIsNotReported() {
        assertThat(warningsOfTwoDecodes(Ordered.class, new Ordered(Set.of("u"), Map.of("p", 1L))))
                .isEmpty();
    }
}
