package dev.lockstep.raft.coordination.map;

import java.util.List;

/**
 * All changes that one revision made to the watched keys. No key appears twice.
 *
 * @param revision the revision, after which a watch can resume
 * @param puts the keys that were created or replaced
 * @param deletes the keys that were deleted, by a write or by the end of a lease or TTL
 */
public record MapChange(long revision, List<KeyValue> puts, List<String> deletes) {
    /** Copies the lists. */
    public MapChange {
        puts = List.copyOf(puts);
        deletes = List.copyOf(deletes);
    }
}
