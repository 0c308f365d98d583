package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.model.StateHash;
import java.util.Map;

/**
 * The entries of {@link StateHash#parts} that predict a difference after a deploy. Two schemes
 * never give one of these keys different values, so they never count as a difference.
 */
public final class SplitParts {
    /** Keeps these keys apart from a hasher's own. It never changes. */
    private static final long MARK = 0x7370_6c69_7470_6172L;

    private SplitParts() {}

    /** Stores the ID of the replica's snapshot under its marked scheme. */
    public static void putSnapshot(Map<Long, Long> parts, long scheme, long snapshotId) {
        parts.put(scheme ^ MARK, snapshotId);
    }

    /** Stores the parent of a split part under its marked key. */
    public static void putSplit(Map<Long, Long> parts, long key, long parentKey) {
        parts.put(key ^ MARK, parentKey);
    }

    /** Returns whether the other replica would fill a split part from another snapshot on. */
    static boolean willDiffer(StateHash own, StateHash other) {
        Map<Long, Long> ours = own.parts();
        Map<Long, Long> theirs = other.parts();
        Long snapshot = theirs.get(other.scheme() ^ MARK);
        return snapshot != null
                && !snapshot.equals(ours.get(own.scheme() ^ MARK))
                && ours.keySet().stream()
                        .filter(key -> ours.containsKey(key ^ MARK) && !theirs.containsKey(key))
                        .anyMatch(key -> theirs.containsKey(ours.get(key ^ MARK)));
    }
}
