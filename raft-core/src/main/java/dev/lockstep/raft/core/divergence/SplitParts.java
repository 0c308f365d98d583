package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.model.StateHash;
import java.util.Map;

/**
 * The entries of {@link StateHash#parts} that mark the parts which commands have filled since the
 * replica's snapshot. If such a part is new, its value depends on when that snapshot was taken. Two
 * schemes never give a mark different values, so it never counts as a difference.
 */
public final class SplitParts {
    /** Keeps these keys apart from a hasher's own. It never changes. */
    private static final long MARK = 0x7370_6c69_7470_6172L;

    private SplitParts() {}

    /** Stores the parent of a split part under its marked key. */
    public static void putSplit(Map<Long, Long> parts, long key, long parentKey) {
        parts.put(key ^ MARK, parentKey);
    }

    /** Returns whether one state has filled a part that the other's release lacks. */
    static boolean willDiffer(StateHash own, StateHash other) {
        Map<Long, Long> ours = own.parts();
        Map<Long, Long> theirs = other.parts();
        return own.scheme() != other.scheme()
                && ours.keySet().stream()
                        .filter(key -> ours.containsKey(key ^ MARK) && !theirs.containsKey(key))
                        .anyMatch(key -> theirs.containsKey(ours.get(key ^ MARK)));
    }
}
