package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Extends the wait for replies to forwarded proposals that are still crossing a slow link. A retry
 * would only queue a second copy behind the first.
 */
public final class ReplyGrace {
    private final long timeoutNanos;
    private @Nullable ReplicaId grantedTo;
    private long untilNanos;

    public ReplyGrace(long timeoutNanos) {
        this.timeoutNanos = timeoutNanos;
    }

    /** Extends an expired deadline if data queued before it has yet to reach the leader. */
    public void update(
            @Nullable ReplicaId leader,
            List<Event.SlowLink> links,
            long deadlineNanos,
            long nowNanos) {
        for (Event.SlowLink link : links) {
            if (leader != null
                    && link.peer().equals(leader.node())
                    && nowNanos - link.logBacklogNanos() < deadlineNanos) {
                grantedTo = leader;
                // The leader needs about as long again to replicate the command.
                untilNanos = nowNanos + link.logBacklogNanos() + timeoutNanos;
            }
        }
    }

    /** Returns the deadline with its extension, which ends when the leader changes. */
    public long extend(@Nullable ReplicaId leader, long deadlineNanos) {
        return leader != null && leader.equals(grantedTo)
                ? Math.max(deadlineNanos, untilNanos)
                : deadlineNanos;
    }
}
