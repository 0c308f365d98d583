package dev.lockstep.raft.node;

import dev.lockstep.raft.model.HistoryChanged;
import java.util.Optional;
import java.util.UUID;

/**
 * Implemented by a {@link GroupClient} that can outlive a {@linkplain GroupClient#history history}
 * of its group, as a remote client does. A wrapper around such a client should implement it too, as
 * {@link ForwardingGroupClient} does. A local replica has one history until it closes.
 */
public interface HistoryPinning {
    /**
     * Returns a view that stays with one history: the first to which it sends a write or an index,
     * or from which it gets a response. Once the group has another, the view's calls fail with
     * {@link HistoryChanged}.
     */
    GroupClient pinned();

    /**
     * Returns the history as {@link GroupClient#history} does. A wrapper must forward it, also in
     * its pinned view, or a lease of a former history would pass for one of the current.
     */
    Optional<UUID> history();

    /** Returns a {@linkplain #pinned pinned} view of a group, or the group if it has none. */
    static GroupClient pin(GroupClient group) {
        return group instanceof HistoryPinning remote ? remote.pinned() : group;
    }
}
