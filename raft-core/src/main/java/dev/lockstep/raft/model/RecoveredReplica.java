package dev.lockstep.raft.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A replica's durable state, as recovered from storage.
 *
 * @param id the replica's node and incarnation
 * @param founding the group's bootstrap record, or {@code null} if none is stored
 * @param hardState the term and vote; {@link HardState#INITIAL} if never written
 * @param snapshot the latest intact snapshot, at or after {@code base}. If it is {@code null},
 *     either {@code base} is zero or the replica {@linkplain #lacksState lacks state}
 * @param base the position before the first retained entry; {@link LogPosition#ZERO} if the log was
 *     never compacted
 * @param terms the position of the first retained entry of each term, in ascending order
 * @param lastIndex the index of the last entry, or of {@code base} if the log is empty
 * @param lastTimestampMillis an upper bound on the timestamps of all current and former entries
 * @param configurations the retained {@link EntryKind#CONFIGURATION} entries, in ascending order
 * @param damaged the positions of corrupt entries, in ascending order
 * @param damage describes the corrupt entries or the missing snapshot; {@code null} if there is no
 *     such problem
 * @param beganAnew why the replica was reset with a new incarnation, or {@code null} if it was not.
 *     The previous incarnation's votes or acknowledged entries are lost, so this one never
 *     bootstraps the group and must be added as a new member
 * @param ownState the last entry in a durable state machine's store, or {@link LogPosition#ZERO} if
 *     the store is empty; {@code null} for other state machines, which start from the snapshot
 */
public record RecoveredReplica(
        ReplicaId id,
        @Nullable Founding founding,
        HardState hardState,
        @Nullable SnapshotMeta snapshot,
        LogPosition base,
        List<LogPosition> terms,
        long lastIndex,
        long lastTimestampMillis,
        List<Entry> configurations,
        List<LogPosition> damaged,
        @Nullable Fault damage,
        @Nullable Fault beganAnew,
        @Nullable LogPosition ownState) {
    /** Creates the state of an intact replica. */
    public RecoveredReplica(
            ReplicaId id,
            @Nullable Founding founding,
            HardState hardState,
            @Nullable SnapshotMeta snapshot,
            LogPosition base,
            List<LogPosition> terms,
            long lastIndex,
            long lastTimestampMillis,
            List<Entry> configurations) {
        this(
                id,
                founding,
                hardState,
                snapshot,
                base,
                terms,
                lastIndex,
                lastTimestampMillis,
                configurations,
                List.of(),
                null,
                null,
                null);
    }

    /**
     * Returns whether the snapshot that precedes the log is lost. The term, vote and log positions
     * are intact, so the replica remains a member, but it lacks the state up to {@code base}.
     */
    public boolean lacksState() {
        return snapshot == null && base.index() > 0;
    }

    /** Returns a copy with the position of a durable state machine's store. */
    public RecoveredReplica withOwnState(LogPosition position) {
        return new RecoveredReplica(
                id,
                founding,
                hardState,
                snapshot,
                base,
                terms,
                lastIndex,
                lastTimestampMillis,
                configurations,
                damaged,
                damage,
                beganAnew,
                position);
    }

    /** Creates the state of a replica without a durable state machine. */
    public RecoveredReplica(
            ReplicaId id,
            @Nullable Founding founding,
            HardState hardState,
            @Nullable SnapshotMeta snapshot,
            LogPosition base,
            List<LogPosition> terms,
            long lastIndex,
            long lastTimestampMillis,
            List<Entry> configurations,
            List<LogPosition> damaged,
            @Nullable Fault damage,
            @Nullable Fault beganAnew) {
        this(
                id,
                founding,
                hardState,
                snapshot,
                base,
                terms,
                lastIndex,
                lastTimestampMillis,
                configurations,
                damaged,
                damage,
                beganAnew,
                null);
    }

    /** Returns the latest stored membership, or {@code null} if there is none. */
    public @Nullable Membership membership() {
        long before = snapshot == null ? 0 : snapshot.configurationIndex();
        if (!configurations.isEmpty()) {
            Entry newest = configurations.get(configurations.size() - 1);
            if (newest.index() > before) {
                return MembershipFormat.decode(newest.payload());
            }
        }
        if (snapshot != null) {
            return snapshot.membership();
        }
        return founding == null ? null : founding.initial();
    }

    /** Returns the term of a retained entry or of the base, or -1 for any other index. */
    public long termAt(long index) {
        long term = index == base.index() ? base.term() : -1;
        for (LogPosition first : terms) {
            term = first.index() <= index && index <= lastIndex ? first.term() : term;
        }
        return term;
    }

    /** Returns the state of a newly created replica. */
    public static RecoveredReplica empty(ReplicaId id) {
        return new RecoveredReplica(
                id, null, HardState.INITIAL, null, LogPosition.ZERO, List.of(), 0, 0, List.of());
    }
}
