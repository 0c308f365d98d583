package dev.lockstep.raft.model;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of {@code RaftHost.balanceLeaders} or {@code RaftHost.drain}.
 *
 * @param moved the groups whose leadership was transferred, with their new leaders
 * @param kept the groups whose transfer was not seen to succeed, with the reason: {@link NotDone}
 *     if nothing happened, or {@link OutcomeUnknown} if the target may still take over
 */
public record LeaderBalance(
        SortedMap<GroupId, NodeId> moved, SortedMap<GroupId, RaftException> kept) {
    public LeaderBalance {
        moved = copy(moved);
        kept = copy(kept);
    }

    private static <V> SortedMap<GroupId, V> copy(Map<GroupId, V> from) {
        return Collections.unmodifiableSortedMap(new TreeMap<>(from));
    }
}
