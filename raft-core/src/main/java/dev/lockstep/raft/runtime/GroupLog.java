package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.MDC;
import org.slf4j.event.Level;

/**
 * What is logged of one group: with node, group and term in the log's context, and of all groups of
 * a loop no more than can be read. Any thread may use it.
 */
final class GroupLog {
    private final NodeId node;
    private final GroupId group;
    private final GroupView view;
    private final LineLimit news;
    private final LineLimit warnings;

    /**
     * @param view tells the term
     * @param news bounds what is logged of all groups of the loop, as it should be
     * @param warnings the same of what should not be
     */
    GroupLog(NodeId node, GroupId group, GroupView view, LineLimit news, LineLimit warnings) {
        this.node = node;
        this.group = group;
        this.view = view;
        this.news = news;
        this.warnings = warnings;
    }

    void info(Logger log, String format, @Nullable Object... about) {
        write(log, Level.INFO, news, format, about);
    }

    void warn(Logger log, String format, @Nullable Object... about) {
        write(log, Level.WARN, warnings, format, about);
    }

    void error(Logger log, String format, @Nullable Object... about) {
        write(log, Level.ERROR, warnings, format, about);
    }

    /**
     * Throws nothing itself, as {@link Thrown}: other groups wait for who tells.
     *
     * @param format has one place, for the group
     */
    void bug(Logger log, String format, Throwable thrown) {
        try {
            error(log, format, group, thrown);
        } catch (Throwable e) {
            Thrown.loggingFailed(format, e);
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

    /** The context may cost, within the bound. */
    private void write(
            Logger log, Level level, LineLimit limit, String format, @Nullable Object[] about) {
        if (!isEnabled(log, level) || !limit.admits()) {
            return;
        }
        MDC.put("raft.node", node.value());
        MDC.put("raft.group", group.name());
        MDC.put("raft.term", Long.toString(view.part().term()));
        try {
            Thrown.log(log, level, format, about);
        } finally {
            MDC.remove("raft.node");
            MDC.remove("raft.group");
            MDC.remove("raft.term");
        }
    }
}
