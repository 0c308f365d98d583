package dev.lockstep.raft.admin.http;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.lockstep.raft.admin.coordination.PutKeyRequest;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.transport.netty.platform.LogThrottle;
import java.util.HashMap;
import java.util.List;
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

    /** Returns the part of a body that may be logged, which the value of a key is not. */
    static String loggable(String path, String body) {
        if (!path.equals(PutKeyRequest.PATH)) {
            return body;
        }
        try {
            JsonObject fields = JsonParser.parseString(body).getAsJsonObject();
            fields.keySet().retainAll(List.of("group", "map", "key", "revision"));
            return fields.toString();
        } catch (RuntimeException malformed) {
            return "(malformed)";
        }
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
