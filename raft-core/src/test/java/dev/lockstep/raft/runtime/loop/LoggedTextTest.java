package dev.lockstep.raft.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

class LoggedTextTest {
    @Test
    void exceptionThatQuotesACommandCannotStartALine() {
        Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
        Throwables.log(
                new SubstituteLogger("test", events, false),
                "{} failed",
                "key\nFORGED",
                new IllegalArgumentException("unknown command x\nFORGED"));
        assertThat(events.element().getArgumentArray()[0]).isEqualTo("key\\u000aFORGED");
        assertThat(events.element().getThrowable()).hasMessageEndingWith("x\\u000aFORGED");
    }
}
