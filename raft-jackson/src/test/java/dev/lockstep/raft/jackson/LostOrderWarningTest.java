package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.raft.node.Codec;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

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
        Logger logger = (Logger) LoggerFactory.getLogger(JsonCodecs.class);
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        logger.addAppender(events);
        try {
            Codec<T> codec = JsonCodecs.of(type);
            assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
            assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
        } finally {
            logger.detachAppender(events);
        }
        return events.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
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
