package dev.lockstep.raft.storage.wal;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.storage.index.ReplicaLog;
import dev.lockstep.raft.storage.index.Replicas;
import dev.lockstep.raft.storage.segment.Segment;
import dev.lockstep.raft.storage.segment.Segments;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Chooses the groups that are asked for a snapshot, where cleaning cannot free their space or
 * repair their entries. Runs on the log writer thread.
 */
final class SnapshotRequests {
    /** Up to one part in this many of the old segments is copied instead of snapshotted. */
    private static final int COPIED_PART = 8;

    /** Scanning the indexes of thousands of groups takes as long as several syncs. */
    private static final int SYNCS_BETWEEN_REQUESTS = 64;

    private final Replicas replicas;
    private final Segments segments;
    private final WalWriter writer;
    private final LogSizeLimit bound;
    private final CleaningPlan plan;

    /** The active segment when snapshots were last requested. */
    private long requestedIn;

    /** Syncs since that request, counted while the log is full. */
    private int syncsSince;

    /**
     * Each replica's last entry that was marked lost since the log was opened. If the state machine
     * has applied it, a snapshot makes the loss harmless.
     */
    private final Map<ReplicaLog, Long> markedLost = new LinkedHashMap<>();

    private record Share(GroupId group, long bytes) {}

    SnapshotRequests(
            Replicas replicas,
            Segments segments,
            WalWriter writer,
            LogSizeLimit bound,
            CleaningPlan plan) {
        this.replicas = replicas;
        this.segments = segments;
        this.writer = writer;
        this.bound = bound;
        this.plan = plan;
    }

    void markedLost(ReplicaLog replica, long index) {
        markedLost.put(replica, index);
    }

    /**
     * Returns the groups that should take a snapshot: those with an entry marked lost and, if the
     * log is near its limit or the disk is full, those that fill its older half, largest first.
     * Freed segments are reused, so this helps on a full disk too. Groups are reported once per
     * segment, and periodically while the log is full.
     */
    List<GroupId> crowding(boolean diskFull) {
        long current = writer.segment().sequence();
        long used = segments.bytes();
        boolean full = bound.isFull(used);
        boolean again = full && ++syncsSince >= SYNCS_BETWEEN_REQUESTS;
        boolean crowded = diskFull || bound.needsSnapshots(used);
        boolean isSweeping = plan.isSweeping(); // its copies fill many segments
        if (((requestedIn == current || isSweeping) && !again)
                || (!crowded && markedLost.isEmpty())) {
            return List.of();
        }
        requestedIn = current;
        syncsSince = 0;
        markedLost.entrySet().removeIf(each -> !each.getKey().index().isLost(each.getValue()));
        Set<GroupId> groups = new LinkedHashSet<>();
        markedLost.keySet().forEach(replica -> groups.add(replica.group()));
        List<Segment> old = segments.before(current);
        if (crowded && !old.isEmpty()) {
            List<Segment> half = old.subList(0, old.size() / 2 + 1);
            // The largest group may be unable to take a snapshot, so a full log asks all of them.
            groups.addAll(
                    largestGroups(half, diskFull || full ? 0 : fileBytes(half) / COPIED_PART));
        }
        return List.copyOf(groups);
    }

    private static long fileBytes(List<Segment> of) {
        return of.stream().mapToLong(Segment::fileBytes).sum();
    }

    /**
     * @param left the bytes that may remain. Without this allowance, thousands of idle groups with
     *     one entry each would take snapshots and delay the group that fills the log
     */
    private List<GroupId> largestGroups(List<Segment> half, long left) {
        long last = half.get(half.size() - 1).sequence();
        List<Share> shares = new ArrayList<>();
        long stays = 0;
        for (ReplicaLog replica : replicas.sorted()) {
            Share share = new Share(replica.group(), replica.index().bytesUpTo(last));
            shares.add(share);
            stays += share.bytes();
        }
        shares.sort(Comparator.comparingLong(Share::bytes).reversed());
        List<GroupId> groups = new ArrayList<>();
        for (Share share : shares) {
            if (stays <= left) {
                break;
            }
            groups.add(share.group());
            stays -= share.bytes();
        }
        return groups;
    }

    /** Makes {@link #crowding} report groups again within the same segment. */
    void repeat() {
        requestedIn = 0;
    }
}
