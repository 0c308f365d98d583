package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OutageWarningTest {
    private final Logger logger = (Logger) ClientRuntime.LOG;
    private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
    private final OutageWarning warning = new OutageWarning("g", () -> "it is not open");

    @BeforeEach
    void capture() {
        logged.start();
        logger.addAppender(logged);
        logger.setAdditive(false);
    }

    @AfterEach
    void restore() {
        logger.setAdditive(true);
        logger.detachAppender(logged);
    }

    @Test
    void warnsAfterFiveSecondsAndThenEveryMinute() {
        warning.tick(4000, false, true);
        warning.tick(100, false, false);
        warning.tick(1000, false, true);
        warning.tick(59_000, false, true);
        assertThat(logged.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("Cannot reach group g; retrying: it is not open");
        warning.tick(1000, false, true);
        assertThat(logged.list).hasSize(2);
    }

    @Test
    void shortOutagesAndIdleGroupsAreSilent() {
        warning.tick(4000, false, true);
        warning.tick(100, true, true);
        warning.tick(4000, false, true);
        warning.tick(60_000, false, false);
        assertThat(logged.list).isEmpty();
    }
}
