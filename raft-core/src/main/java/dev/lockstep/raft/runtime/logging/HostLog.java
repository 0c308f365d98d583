package dev.lockstep.raft.runtime.logging;

import dev.lockstep.raft.model.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/** Holds what the log messages of a host's groups share. Thread-safe. */
public final class HostLog {
    private static final Logger LOG = Loggers.of(HostLog.class);

    /** Longer than the restart of a pod on another machine. */
    private static final long RESTART_NANOS = Duration.ofMinutes(5).toNanos();

    private final NodeId node;
    private final LogRateLimiter infoLimit;
    private final LogRateLimiter warningLimit;
    private final EventSummary summary;

    private final LongSupplier nanoTime;

    /** When each host, this one too, announced a shutdown, unless it has started again. */
    private final Map<NodeId, Long> stopping = new ConcurrentHashMap<>();

    private final Set<NodeId> reportedOverdue = ConcurrentHashMap.newKeySet();

    public HostLog(NodeId node, LongSupplier nanoTime) {
        this.node = node;
        this.nanoTime = nanoTime;
        infoLimit = new LogRateLimiter(nanoTime, Level.INFO);
        warningLimit = new LogRateLimiter(nanoTime, Level.WARN);
        summary = new EventSummary(node, nanoTime, this::allows);
    }

    public NodeId node() {
        return node;
    }

    public EventSummary summary() {
        return summary;
    }

    /** Counts a message about a group, and returns whether the rate limit lets it be logged. */
    public boolean allows(Level level) {
        return (level == Level.INFO ? infoLimit : warningLimit).tryAcquire(level == Level.ERROR);
    }

    /** Records whether a host is shutting down, which explains its silence afterwards. */
    public void stopping(NodeId host, boolean isStopping) {
        if (!isStopping) {
            stopping.remove(host);
            reportedOverdue.remove(host);
        } else if (stopping.putIfAbsent(host, nanoTime.getAsLong()) == null && !host.equals(node)) {
            LOG.info("{}: {} is shutting down", node, host);
        }
    }

    public boolean isStopping(NodeId host) {
        return stopping.containsKey(host);
    }

    /** Returns whether a host has been shut down for longer than a restart takes. */
    public boolean isOverdue(NodeId host) {
        Long sinceNanos = stopping.get(host);
        return sinceNanos != null && nanoTime.getAsLong() - sinceNanos >= RESTART_NANOS;
    }

    /** Warns, once for all groups, when a shutdown no longer explains a member's silence. */
    public void warnIfOverdue(NodeId member) {
        if (isOverdue(member) && reportedOverdue.add(member)) {
            LOG.warn(
                    "{}: member {} is unreachable: it has shut down and not returned. Start it, or"
                            + " remove it from its groups",
                    node,
                    member);
        }
    }
}
