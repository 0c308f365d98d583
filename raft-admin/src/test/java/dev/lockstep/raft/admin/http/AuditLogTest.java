package dev.lockstep.raft.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class AuditLogTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger("dev.lockstep.raft.admin.audit");
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private final AuditLog audit = new AuditLog("n1");

    @BeforeEach
    void capture() {
        lines.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(lines);
    }

    @AfterEach
    void release() {
        logger.detachAppender(lines);
        logger.setLevel(null);
    }

    @Test
    void recordIsOneLineOfBoundedLength() {
        audit.record("POST /v1/drain {\r\n}", "x".repeat(10_000));
        assertThat(lines.list)
                .singleElement()
                .extracting(ILoggingEvent::getFormattedMessage)
                .asString()
                .startsWith("n1: POST /v1/drain { }: x")
                .hasSizeLessThan(1000);
    }

    @Test
    void anonymousRefusalsAreLoggedButThrottled() {
        for (int i = 0; i < 1000; i++) {
            audit.refusedAnonymous("/v1/drain", "POST /v1/drain", 401);
        }
        assertThat(lines.list).hasSizeBetween(1, 100);

        audit.refusedAnonymous(
                "/v1/leases/revoke", "POST /v1/leases/revoke \u202e" + "x".repeat(10_000), 401);
        assertThat(lines.list.get(lines.list.size() - 1).getFormattedMessage())
                .startsWith("n1: POST /v1/leases/revoke \\u202ex")
                .hasSizeLessThan(1000);
    }
}
