package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change to one replica's durable state. Its parts apply in this order: bootstrap record, hard
 * state, truncation, base, copies, entries.
 *
 * @param group the replica's group
 * @param founding the new bootstrap record, or {@code null} if unchanged
 * @param hardState the new hard state, or {@code null} if unchanged
 * @param truncateFrom the first index of the suffix to discard, or 0 to discard none
 * @param base the new position before the first retained entry, or {@code null} if unchanged. The
 *     log contains this position unless it is now empty, and a snapshot at or after it is durable
 * @param copies intact replacements for corrupt entries in the log
 * @param entries consecutive entries to append to the remaining log; may be empty
 */
public record ReplicaWrite(
        GroupId group,
        @Nullable Founding founding,
        @Nullable HardState hardState,
        long truncateFrom,
        @Nullable LogPosition base,
        List<Entry> copies,
        List<Entry> entries) {
    /** Creates a write that repairs no entries. */
    public ReplicaWrite(
            GroupId group,
            @Nullable Founding founding,
            @Nullable HardState hardState,
            long truncateFrom,
            @Nullable LogPosition base,
            List<Entry> entries) {
        this(group, founding, hardState, truncateFrom, base, List.of(), entries);
    }

    /** Creates a write that repairs no entries and leaves the base unchanged. */
    public ReplicaWrite(
            GroupId group,
            @Nullable Founding founding,
            @Nullable HardState hardState,
            long truncateFrom,
            List<Entry> entries) {
        this(group, founding, hardState, truncateFrom, null, entries);
    }
}
