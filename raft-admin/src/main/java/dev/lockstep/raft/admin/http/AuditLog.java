package dev.lockstep.raft.admin.http;

import dev.lockstep.raft.transport.netty.platform.LogThrottle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs who asked for a change or backup, and its outcome. */
final class AuditLog {
    private static final Logger LOG = LoggerFactory.getLogger("dev.lockstep.raft.admin.audit");
    private static final int MAX_OUTCOME_CHARS = 500;

    private final String node;
    private final LogThrottle throttle = new LogThrottle();
    private long anonymousRefusals;

    AuditLog(String node) {
        this.node = node;
    }

    void record(String request, String outcome) {
        LOG.info(
                "{}: {}: {}",
                node,
                oneLine(request),
                oneLine(outcome.substring(0, Math.min(outcome.length(), MAX_OUTCOME_CHARS))));
    }

    /** Called on the event loop. Throttled, so that anonymous clients cannot fill the disk. */
    void refusedAnonymous(String request, int status) {
        anonymousRefusals++;
        if (throttle.tryAcquire()) {
            LOG.warn(
                    "{}: {}: refused with {} ({} such requests so far)",
                    node,
                    oneLine(request),
                    status,
                    anonymousRefusals);
        }
    }

    private static String oneLine(String text) {
        return text.replaceAll("[\\p{Cc}\\p{Z}]+", " ");
    }
}
