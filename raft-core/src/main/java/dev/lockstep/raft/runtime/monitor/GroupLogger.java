package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.logging.HostLog;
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
    private final HostLog host;
    private final GroupId group;
    private final GroupView view;

    /**
     * Creates the logger for one group.
     *
     * @param view supplies the term
     */
    public GroupLogger(HostLog host, GroupId group, GroupView view) {
        this.host = host;
        this.group = group;
        this.view = view;
    }

    public void info(Logger log, String format, @Nullable Object... arguments) {
        write(log, Level.INFO, format, arguments);
    }

    public void warn(Logger log, String format, @Nullable Object... arguments) {
        write(log, Level.WARN, format, arguments);
    }

    public void error(Logger log, String format, @Nullable Object... arguments) {
        write(log, Level.ERROR, format, arguments);
    }

    /**
     * Logs an event that many groups can have at once, and that they then share a line for.
     *
     * @param event the text that such groups have in common
     * @param detail the rest of the text
     */
    public void event(Logger log, Level level, String event, String detail) {
        if (isEnabled(log, level) && !host.summary().joins(level, group, event, detail)) {
            write(log, level, "{} on {}: {}{}", group, host.node(), event, detail);
        }
    }

    /** Returns whether a host has announced its shutdown, and has not started again. */
    public boolean isStopping(NodeId node) {
        return host.isStopping(node);
    }

    /** Returns whether a host has been shut down for longer than a restart takes. */
    public boolean isOverdue(NodeId node) {
        return host.isOverdue(node);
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
    private void write(Logger log, Level level, String format, @Nullable Object... arguments) {
        if (!isEnabled(log, level) || !host.allows(level)) {
            return;
        }
        MDC.put("raft.node", host.node().value());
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
