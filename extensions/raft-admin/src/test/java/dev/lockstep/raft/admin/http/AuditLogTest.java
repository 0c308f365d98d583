package dev.lockstep.raft.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.lockstep.raft.runtime.LoggedLines;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class AuditLogTest {
    @AutoClose
    private final LoggedLines lines = new LoggedLines("dev.lockstep.raft.admin.audit", Level.INFO);

    private final AuditLog audit = new AuditLog("n1");

    @Test
    void recordIsOneLineOfBoundedLength() {
        audit.record("POST /v1/drain {\r\n}", "x".repeat(10_000));
        assertThat(lines.all())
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
        assertThat(lines.all()).hasSizeBetween(1, 100);

        audit.refusedAnonymous(
                "/v1/leases/revoke", "POST /v1/leases/revoke \u202e" + "x".repeat(10_000), 401);
        assertThat(lines.all().get(lines.all().size() - 1).getFormattedMessage())
                .startsWith("n1: POST /v1/leases/revoke \\u202ex")
                .hasSizeLessThan(1000);
    }
}
