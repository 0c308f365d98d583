package dev.lockstep.raft.admin.http;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.transport.netty.platform.LogThrottle;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs who asked for a change, a backup or the keys of a map, and its outcome. */
final class AuditLog {
    private static final Logger LOG = LoggerFactory.getLogger("dev.lockstep.raft.admin.audit");
    private static final int MAX_CHARS = 500;

    private final String node;
    private final Map<String, LogThrottle> throttles = new HashMap<>();
    private long anonymousRefusals;

    AuditLog(String node) {
        this.node = node;
    }

    void record(String request, String outcome) {
        LOG.info("{}: {}: {}", node, oneLine(request), shortLine(outcome));
    }

    /**
     * Called on the event loop. Throttled, so that anonymous clients cannot fill the disk. Each
     * route has its own throttle, so that refused reads do not hide a refused change.
     */
    void refusedAnonymous(String route, String request, int status) {
        anonymousRefusals++;
        if (throttles.computeIfAbsent(route, key -> new LogThrottle()).tryAcquire()) {
            LOG.warn(
                    "{}: {}: refused with {} ({} such requests so far)",
                    node,
                    shortLine(request),
                    status,
                    anonymousRefusals);
        }
    }

    private static String shortLine(String text) {
        return oneLine(text.substring(0, Math.min(text.length(), MAX_CHARS)));
    }

    private static String oneLine(String text) {
        return LogText.escape(text.replaceAll("[\\p{Cc}\\p{Z}]+", " "));
    }
}
