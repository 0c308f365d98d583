package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecentError;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftListener;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a host's most recent errors. Repeats are counted in one record, because a failed disk stops
 * all groups with the same error and a refused peer keeps reconnecting.
 */
public final class RecentErrors implements RaftListener {
    private static final int KEPT = 16;

    private final Clock clock;
    private final ArrayDeque<RecentError> kept = new ArrayDeque<>();

    public RecentErrors(Clock clock) {
        this.clock = clock;
    }

    /** Returns the errors, oldest first. Thread-safe. */
    public List<RecentError> list() {
        synchronized (kept) {
            return List.copyOf(kept);
        }
    }

    private void add(@Nullable GroupId group, String code, String message) {
        long now = clock.wallMillis();
        synchronized (kept) {
            RecentError error = new RecentError(now, 1, group, code, message);
            for (Iterator<RecentError> each = kept.iterator(); each.hasNext(); ) {
                RecentError old = each.next();
                if (old.code().equals(code) && old.message().equals(message)) {
                    each.remove();
                    error = new RecentError(now, old.times() + 1, old.group(), code, message);
                    break;
                }
            }
            kept.addLast(error);
            if (kept.size() > KEPT) {
                kept.removeFirst();
            }
        }
    }

    private void add(@Nullable GroupId group, @Nullable Fault fault) {
        if (fault != null) {
            add(group, fault.code().name(), fault.message());
        }
    }

    @Override
    public void halted(GroupId group, Fault fault) {
        add(group, fault);
    }

    @Override
    public void warned(GroupId group, @Nullable Fault fault) {
        if (fault == null) {
            // Hosts rarely start at the same moment, so a wait that has ended was no error.
            String wait = Fault.Code.FOUNDING_WAITS.name();
            synchronized (kept) {
                kept.removeIf(error -> error.code().equals(wait) && group.equals(error.group()));
            }
        }
        add(group, fault);
    }

    @Override
    public void snapshotFailed(GroupId group, LogPosition at, Throwable cause) {
        add(group, "SNAPSHOT_FAILED", "no snapshot could be taken: " + Throwables.text(cause));
    }

    @Override
    public void statesDiffer(GroupId group, long index, String evidence) {
        add(group, "STATES_DIFFER", "replicas differ at index " + index + ": " + evidence);
    }

    @Override
    public void diskFull(@Nullable Fault fault) {
        add(null, fault);
    }

    @Override
    public void peerRefused(@Nullable NodeId peer, Fault fault) {
        add(null, fault);
    }

    @Override
    public void loopStalled(String loop, Duration since, String stack) {
        add(null, "LOOP_STALLED", "loop " + loop + " was blocked in " + firstLine(stack));
    }

    private static String firstLine(String stack) {
        int end = stack.indexOf('\n');
        return end < 0 ? stack : stack.substring(0, end);
    }
}
