package dev.lockstep.raft.storage;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The replicas in the log, and the keys of lost and removed ones. The log writer thread modifies it
 * and any thread may read it.
 */
final class Replicas {
    /** The loss of a group that a checkpoint already records. */
    static final Loss SAID_BEFORE =
            new Loss(
                    Fault.Code.LOG_GAP,
                    "this log was corrupted earlier, and only the key of this group "
                            + "has survived",
                    false);

    /** The possible loss of unknown groups that a checkpoint already records. */
    static final Loss OTHERS_SAID_BEFORE =
            new Loss(Fault.Code.LOG_GAP, "it was damaged before", false).ofAnyGroup();

    /** The key that represents lost groups whose keys are unknown. */
    static final long ANY_KEY = 0;

    /** The reset reason for the successor of a removed replica. */
    static final Loss REMOVED =
            new Loss(Fault.Code.AMNESIA, "an earlier replica was removed from this host", false);

    private final ConcurrentHashMap<Long, ReplicaLog> byKey = new ConcurrentHashMap<>();
    private final LiveBytes live = new LiveBytes();

    LiveBytes live() {
        return live;
    }

    /** The groups of which only the key is left. */
    private final ConcurrentHashMap<Long, Loss> lost = new ConcurrentHashMap<>();

    /** The groups whose replicas were removed and not recreated. */
    private final Set<Long> removed = ConcurrentHashMap.newKeySet();

    /** The last segment that may hold data of a lost group. */
    private volatile long lostUpTo;

    /** Why unknown groups may have been lost, or null if none were. */
    private volatile @Nullable Loss unknown;

    private volatile boolean afterDamage;

    /**
     * @throws IllegalArgumentException if another group in this log has the same key
     */
    @Nullable ReplicaLog find(GroupId group) {
        ReplicaLog found = byKey.get(group.key());
        if (found != null && !found.group().equals(group)) {
            throw new IllegalArgumentException(
                    "group '"
                            + group
                            + "' has the same key as '"
                            + found.group()
                            + "', which exists on this host: choose another name for the new group");
        }
        return found;
    }

    /**
     * @throws IllegalArgumentException if the group has no replica in this log
     */
    ReplicaLog get(GroupId group) {
        ReplicaLog found = find(group);
        if (found == null) {
            throw new IllegalArgumentException(
                    "group '" + group + "' has no replica here: call LogStore.replica first");
        }
        return found;
    }

    @Nullable ReplicaLog find(long key) {
        return byKey.get(key);
    }

    void add(ReplicaLog replica) {
        byKey.put(replica.key(), replica);
        lost.remove(replica.key());
        removed.remove(replica.key());
    }

    void remove(ReplicaLog replica) {
        byKey.remove(replica.key());
    }

    /** Discards all state of the group and records its removal. */
    void removed(long key) {
        ReplicaLog replica = byKey.remove(key);
        if (replica != null) {
            replica.index().giveUp();
        }
        lost.remove(key);
        removed.add(key);
    }

    boolean isRemoved(long key) {
        return removed.contains(key);
    }

    /** Returns the keys of removed groups in ascending order. */
    SortedSet<Long> removed() {
        return new TreeSet<>(removed);
    }

    /** Returns the removed groups that cannot have been recreated in a lost part of the log. */
    SortedSet<Long> removedForGood() {
        SortedSet<Long> keys = removed();
        keys.removeIf(this::mayHaveLost);
        return keys;
    }

    /** Records that a group's REPLICA record is lost, which makes its other records unusable. */
    void lost(long key, Loss why) {
        lost.putIfAbsent(key, why);
    }

    /** Returns whether only the group's key is left. */
    boolean isLost(long key) {
        return lost.containsKey(key);
    }

    /** Marks segments up to this one for quarantine: they may hold the only copy of lost groups. */
    void keepForLost(long lastSegment) {
        lostUpTo = Math.max(lostUpTo, lastSegment);
    }

    /**
     * Returns the keys of lost groups in ascending order, including {@link #ANY_KEY} if there may
     * be others.
     */
    SortedSet<Long> lost() {
        TreeSet<Long> keys = new TreeSet<>(lost.keySet());
        if (unknown != null) {
            keys.add(ANY_KEY);
        }
        return keys;
    }

    /** Records a loss that may include any record of any group. */
    void lostUnknown(Loss why) {
        byKey.values().forEach(replica -> replica.doubt().everything(why));
        unknown = unknown == null ? why : unknown;
    }

    /** Records that unknown groups may have been lost. */
    void mayHaveOthers(Loss why) {
        unknown = unknown == null ? why : unknown;
    }

    /**
     * Replaces the lost groups with those of a complete checkpoint.
     *
     * @param keys the groups of which only the key is left
     * @param but why there may be others, or null if there are none
     */
    void allKnown(Map<Long, Loss> keys, @Nullable Loss but) {
        lost.clear();
        lost.putAll(keys);
        unknown = but;
    }

    boolean mayHaveLost(long key) {
        return lostOf(key) != null;
    }

    /** Returns why a replica of the group may have been lost, or null if none was. */
    @Nullable Loss lostOf(long key) {
        Loss known = lost.get(key);
        return known != null ? known : unknown;
    }

    /** Returns the reset reason for a new replica, or null if it is its group's first here. */
    @Nullable BeganAnew whyAnew(long key) {
        Loss loss = lost.getOrDefault(key, unknown == null ? null : unknown.ofAnyGroup());
        if (loss != null) {
            return new BeganAnew(loss, lostUpTo);
        }
        return removed.contains(key) ? new BeganAnew(REMOVED, 0) : null;
    }

    /**
     * Returns the keys of groups that had an earlier replica here, including {@link #ANY_KEY} if
     * there may be others.
     */
    SortedSet<Long> former() {
        SortedSet<Long> keys = lost();
        keys.addAll(removed);
        for (ReplicaLog replica : byKey.values()) {
            if (replica.beganAnew() != null) {
                keys.add(replica.key());
            }
        }
        return keys;
    }

    /** Returns whether an earlier open recorded that unknown groups may have been lost. */
    boolean mayHaveGivenUpOthers() {
        return OTHERS_SAID_BEFORE.equals(unknown);
    }

    /**
     * Declares that no unknown groups were lost. Replicas created since the loss that still have no
     * state count as their groups' first.
     */
    void hasNoOthers() {
        unknown = null;
        for (ReplicaLog replica : byKey.values()) {
            BeganAnew why = replica.beganAnew();
            if (why != null && why.loss().isOfAnyGroup() && replica.hasHeardNothing()) {
                replica.setBeganAnew(null);
            }
        }
    }

    /** Returns the causes of all known and possible losses of whole groups. */
    List<Loss> losses() {
        List<Loss> all = new ArrayList<>(new TreeMap<>(lost).values());
        if (unknown != null) {
            all.add(unknown);
        }
        return all;
    }

    /** Returns whether a group is or may be lost, and no checkpoint records that yet. */
    boolean anyIsNewlyLost() {
        return (unknown != null && !unknown.equals(OTHERS_SAID_BEFORE))
                || lost.values().stream().anyMatch(why -> !why.equals(SAID_BEFORE));
    }

    /** Returns whether a replica is lost or needs a reset, and no checkpoint records that yet. */
    boolean anyIsLost() {
        return anyIsNewlyLost()
                || byKey.values().stream().anyMatch(replica -> replica.doubt().fatal() != null);
    }

    /** Returns the corruption flags for the next CHECKPOINT_END. */
    long checkpointFlags() {
        return (afterDamage ? RecordDraft.AFTER_DAMAGE : 0)
                | (unknown != null ? RecordDraft.GROUPS_LOST : 0);
    }

    void setAfterDamage(boolean now) {
        afterDamage = now;
    }

    /**
     * Returns the last segment that may hold data of a replica that was reset, or that will be when
     * its group is opened.
     */
    long keptUpTo() {
        long last = lost().isEmpty() ? 0 : lostUpTo;
        for (ReplicaLog replica : byKey.values()) {
            BeganAnew why = replica.beganAnew();
            last = why == null ? last : Math.max(last, why.keptUpTo());
        }
        return last;
    }

    int size() {
        return byKey.size();
    }

    /** Returns all replicas by group name, so that writes have a deterministic order. */
    List<ReplicaLog> sorted() {
        List<ReplicaLog> all = new ArrayList<>(byKey.values());
        all.sort(Comparator.comparing(ReplicaLog::group));
        return all;
    }
}
