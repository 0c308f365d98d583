package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The highest revision that a client has written or read in the group's history. Thread-safe. */
public final class SeenRevision {
    private final GroupClient group;
    private final AtomicReference<@Nullable Seen> highest = new AtomicReference<>();

    /** A new history can be shorter, so its revisions replace those of the former one. */
    private record Seen(Optional<UUID> history, long revision) {
        boolean covers(Seen other) {
            return history.equals(other.history) && revision >= other.revision;
        }
    }

    SeenRevision(GroupClient group) {
        this.group = group;
    }

    /** Records a revision, which must happen before the application learns of it. */
    public void record(long revision) {
        Seen seen = new Seen(group.history(), revision);
        highest.updateAndGet(last -> last != null && last.covers(seen) ? last : seen);
    }

    /** Returns the cheapest level that sees the highest revision. */
    public ReadLevel level() {
        Seen seen = highest.get();
        return seen != null && seen.history().equals(group.history())
                ? ReadLevel.sequential(seen.revision())
                : ReadLevel.LINEARIZABLE;
    }
}
