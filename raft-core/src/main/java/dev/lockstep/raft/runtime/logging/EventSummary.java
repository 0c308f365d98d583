package dev.lockstep.raft.runtime.logging;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Joins the messages of many groups about one event, such as the loss of a leader's host. The first
 * few groups in a second get a line each, and the others share one. Thread-safe.
 */
public final class EventSummary {
    /** Enough to name every group of a service that has no shards. */
    static final int OWN_LINES = 8;

    private static final Logger LOG = Loggers.of(EventSummary.class);
    private static final long SECOND_NANOS = 1_000_000_000;

    private final NodeId node;
    private final LongSupplier nanoTime;
    private final Predicate<Level> limit;
    private final Map<String, Integer> ownLines = new HashMap<>();
    private final Map<String, Joined> joined = new LinkedHashMap<>();
    private long secondNanos;

    /** When the joined events are logged, or null if there are none. */
    private volatile @Nullable Long dueNanos;

    private record Joined(Level level, int groups, GroupId example, String detail) {
        Joined plus(Joined other) {
            return new Joined(level, groups + other.groups, example, detail);
        }
    }

    EventSummary(NodeId node, LongSupplier nanoTime, Predicate<Level> limit) {
        this.node = node;
        this.nanoTime = nanoTime;
        this.limit = limit;
    }

    /**
     * Records a group's event, and returns false if it needs a line of its own.
     *
     * @param event the text that the groups have in common
     * @param detail the rest of this group's text
     */
    public synchronized boolean joins(Level level, GroupId group, String event, String detail) {
        long now = nanoTime.getAsLong();
        if (now - secondNanos >= SECOND_NANOS || ownLines.isEmpty()) {
            secondNanos = now;
            ownLines.clear();
        }
        if (!joined.containsKey(event) && ownLines.merge(event, 1, Integer::sum) <= OWN_LINES) {
            return false;
        }
        if (joined.isEmpty()) {
            dueNanos = now + SECOND_NANOS;
        }
        joined.merge(event, new Joined(level, 1, group, detail), Joined::plus);
        return true;
    }

    /** Called after each batch of a core loop. A timer would make logging affect the schedule. */
    public void flushIfDue() {
        Long due = dueNanos;
        if (due != null && nanoTime.getAsLong() - due >= 0) {
            flush();
        }
    }

    /** Logs the joined events. */
    public void flush() {
        for (Map.Entry<String, Joined> each : take()) {
            Joined all = each.getValue();
            String groups =
                    all.groups() == 1
                            ? all.example().toString()
                            : all.groups() + " more groups, such as " + all.example() + ",";
            String text = groups + " on " + node + ": " + each.getKey() + all.detail();
            if (!limit.test(all.level())) {
                continue;
            }
            if (all.level() == Level.INFO) {
                LOG.info("{}", text);
            } else {
                LOG.warn("{}", text);
            }
        }
    }

    private synchronized List<Map.Entry<String, Joined>> take() {
        List<Map.Entry<String, Joined>> taken = new ArrayList<>();
        joined.forEach((event, all) -> taken.add(Map.entry(event, all)));
        joined.clear();
        dueNanos = null;
        return taken;
    }
}
