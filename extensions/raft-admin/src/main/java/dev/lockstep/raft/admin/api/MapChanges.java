package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The next changes to watched keys.
 *
 * @param changes the changes in order; empty if none happened during the wait
 * @param revision the {@code afterRevision} of the next request, in decimal
 * @param history the ID of the history to which the revision belongs
 */
public record MapChanges(List<Change> changes, String revision, @Nullable String history) {
    /**
     * The changes of one revision.
     *
     * @param revision the revision, in decimal
     * @param puts the keys that were created or replaced
     * @param deletes the keys that were deleted
     */
    public record Change(String revision, List<MapEntry> puts, List<String> deletes) {}
}
