package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The highest revision that a client has written or read in the group's history. Thread-safe. */
public final class SeenRevision {
    private final GroupClient group;
    private final AtomicReference<@Nullable Seen> highest = new AtomicReference<>();

    private final Supplier<CompletableFuture<Stamped>> probe;

    // The number of writes without a known revision, and how many of them a probe has followed.
    private final AtomicLong unplaced = new AtomicLong();
    private final AtomicLong probed = new AtomicLong();

    /** A new history can be shorter, so its revisions replace those of the former one. */
    private record Seen(Optional<UUID> history, long revision) {
        boolean covers(Seen other) {
            return history.equals(other.history) && revision >= other.revision;
        }
    }

    SeenRevision(GroupClient group, Supplier<CompletableFuture<Stamped>> probe) {
        this.probe = probe;
        this.group = group;
    }

    /** Records a revision, which must happen before the application learns of it. */
    public void record(long revision) {
        Seen seen = new Seen(group.history(), revision);
        highest.updateAndGet(last -> last != null && last.covers(seen) ? last : seen);
    }

    /** Records a write whose result has no revision, such as the revocation of a lease. */
    public void recordUnknown() {
        unplaced.incrementAndGet();
    }

    /** Returns the cheapest level that sees the highest revision, and learns it if necessary. */
    public ReadLevel level() {
        long writes = unplaced.get();
        if (probed.get() < writes) {
            var unused =
                    probe.get()
                            .thenAccept(
                                    read -> {
                                        record(read.index());
                                        probed.accumulateAndGet(writes, Math::max);
                                    });
            return ReadLevel.LINEARIZABLE;
        }
        Seen seen = highest.get();
        return seen != null && seen.history().equals(group.history())
                ? ReadLevel.sequential(seen.revision())
                : ReadLevel.LINEARIZABLE;
    }
}
