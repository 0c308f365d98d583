package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.loop.Throwables;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.MDC;
import org.slf4j.event.Level;

/**
 * Writes a group's log messages with the node, group and term in the MDC. The groups of a host
 * share its rate limits. Thread-safe.
 */
public final class GroupLogger {
    private final NodeId node;
    private final GroupId group;
    private final GroupView view;
    private final LogRateLimiter infoLimit;
    private final LogRateLimiter warningLimit;

    /**
     * Creates the logger for one group.
     *
     * @param view supplies the term
     * @param infoLimit limits informational messages
     * @param warningLimit limits warnings and errors
     */
    public GroupLogger(
            NodeId node,
            GroupId group,
            GroupView view,
            LogRateLimiter infoLimit,
            LogRateLimiter warningLimit) {
        this.node = node;
        this.group = group;
        this.view = view;
        this.infoLimit = infoLimit;
        this.warningLimit = warningLimit;
    }

    public void info(Logger log, String format, @Nullable Object... arguments) {
        write(log, Level.INFO, infoLimit, format, arguments);
    }

    public void warn(Logger log, String format, @Nullable Object... arguments) {
        write(log, Level.WARN, warningLimit, format, arguments);
    }

    public void error(Logger log, String format, @Nullable Object... arguments) {
        write(log, Level.ERROR, warningLimit, format, arguments);
    }

    /**
     * Logs an unexpected exception. Never throws, because the caller must still serve other groups.
     *
     * @param format has one placeholder, for the group
     */
    public void bug(Logger log, String format, Throwable thrown) {
        try {
            error(log, format, group, thrown);
        } catch (Throwable e) {
            Throwables.loggingFailed(format, e);
        }
    }

    /** {@code Logger.isEnabledForLevel} does not exist in SLF4J 1.7. */
    private static boolean isEnabled(Logger log, Level level) {
        return switch (level) {
            case ERROR -> log.isErrorEnabled();
            case WARN -> log.isWarnEnabled();
            default -> log.isInfoEnabled();
        };
    }

    /** The rate limit also bounds the cost of updating the MDC. */
    private void write(
            Logger log,
            Level level,
            LogRateLimiter limit,
            String format,
            @Nullable Object[] arguments) {
        if (!isEnabled(log, level) || !limit.tryAcquire(level == Level.ERROR)) {
            return;
        }
        MDC.put("raft.node", node.value());
        MDC.put("raft.group", group.name());
        MDC.put("raft.term", Long.toString(view.roleView().term()));
        try {
            Throwables.log(log, level, format, arguments);
        } finally {
            MDC.remove("raft.node");
            MDC.remove("raft.group");
            MDC.remove("raft.term");
        }
    }
}
