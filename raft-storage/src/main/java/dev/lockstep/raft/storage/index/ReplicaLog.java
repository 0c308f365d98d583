package dev.lockstep.raft.storage.index;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.storage.segment.DataLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The state of one replica that results from its log records. It also defines which record may
 * follow which: an append that breaks a rule is refused, and a recovered record that breaks one is
 * corrupt.
 */
public final class ReplicaLog {
    private final GroupId group;
    private final long key;
    private final ReplicaId id;
    private final EntryIndex index;
    private final List<Entry> configurations = new ArrayList<>(0);
    private @Nullable Founding founding;
    private HardState hardState = HardState.INITIAL;
    private long lastTimestampMillis;
    private final LostStateTracker lossTracker = new LostStateTracker();
    private @Nullable ResetReason resetReason;

    public ReplicaLog(GroupId group, ReplicaId id, EntryIndex index) {
        this.group = group;
        this.key = group.key();
        this.id = id;
        this.index = index;
    }

    public GroupId group() {
        return group;
    }

    public long key() {
        return key;
    }

    public ReplicaId id() {
        return id;
    }

    public EntryIndex index() {
        return index;
    }

    public @Nullable Founding founding() {
        return founding;
    }

    public HardState hardState() {
        return hardState;
    }

    public LostStateTracker lossTracker() {
        return lossTracker;
    }

    public @Nullable ResetReason resetReason() {
        return resetReason;
    }

    public void setResetReason(@Nullable ResetReason why) {
        resetReason = why;
    }

    /** Returns whether it has no state and was never reset, so that it is equivalent to none. */
    public boolean isBlank() {
        return resetReason == null && hasNoState();
    }

    /** Returns whether it has no bootstrap record, term, vote or entry. */
    boolean hasNoState() {
        return founding == null
                && hardState.equals(HardState.INITIAL)
                && index.last().equals(LogPosition.ZERO);
    }

    /** Returns the empty replica that replaces this one after a reset. */
    public ReplicaLog reset(UUID incarnation, ResetReason why, LiveBytes live) {
        ReplicaLog next =
                new ReplicaLog(
                        group,
                        new ReplicaId(id.node(), incarnation),
                        new EntryIndex(LogPosition.ZERO, live));
        next.resetReason = why;
        // The bootstrap record belongs to the group, not to the replica. If it is not known to be
        // complete, it is learned again.
        next.founding =
                founding != null && founding.complete() && !lossTracker.isBootstrapLost()
                        ? founding
                        : null;
        return next;
    }

    /** Copies the still relevant entry locations and configurations replayed before a loss. */
    public void copyLocations(ReplicaLog before) {
        index.copyLocations(before.index);
        for (Entry configuration : before.configurations) {
            if (index.holds(configuration.position())
                    && configuration.index() > index.base().index()) {
                configurations.add(configuration);
            }
        }
    }

    /** Returns an upper bound on the timestamp of every entry that is or was in the log. */
    public long lastTimestampMillis() {
        return lastTimestampMillis;
    }

    public void observeTimestamp(long timestampMillis) {
        lastTimestampMillis = Math.max(lastTimestampMillis, timestampMillis);
    }

    /** Records an entry's timestamp, and the entry itself if it is a configuration. */
    public void observe(Entry entry) {
        observeTimestamp(entry.timestampMillis());
        if (entry.kind() == EntryKind.CONFIGURATION) {
            // Copies may be repeated or out of order.
            configurations.removeIf(known -> known.index() == entry.index());
            int at = configurations.size();
            while (at > 0 && configurations.get(at - 1).index() > entry.index()) {
                at--;
            }
            configurations.add(at, entry);
        }
    }

    /** Marks a retained entry as known only by position. */
    public void markLost(long entry, DataLoss why) {
        index.markLost(entry);
        lossTracker.entries(why);
    }

    /** Drops the entry at the index and all after it. */
    public void truncate(long from) {
        index.truncate(from);
        lossTracker.truncatedFrom(from);
        configurations.removeIf(configuration -> configuration.index() >= from);
    }

    /** Drops the entries up to and including the position, which becomes the base. */
    public void moveBase(LogPosition base) {
        index.moveBase(base);
        configurations.removeIf(configuration -> configuration.index() <= base.index());
    }

    public void setFounding(Founding next) {
        founding = next;
    }

    public void setHardState(HardState next) {
        hardState = next;
    }

    /**
     * @param lostState why the snapshot that precedes the log is lost, or null if it is not
     */
    public RecoveredReplica recovered(@Nullable SnapshotMeta snapshot, @Nullable Fault lostState) {
        List<LogPosition> lost = index.lost();
        DataLoss loss = lost.isEmpty() ? null : lossTracker.entryLoss();
        Fault corruption = loss == null ? null : loss.faultOfEntries(group, lost);
        return new RecoveredReplica(
                id,
                founding,
                hardState,
                snapshot,
                index.base(),
                index.terms(),
                index.last().index(),
                snapshot == null
                        ? lastTimestampMillis
                        : Math.max(lastTimestampMillis, snapshot.timestampMillis()),
                List.copyOf(configurations),
                lost,
                lostState != null ? lostState : corruption,
                resetReason == null ? null : resetReason.loss().faultOf(group));
    }

    /** Describes the contents of a REPLICA record, for comparison and for messages. */
    static String summary(
            UUID incarnation,
            LogPosition base,
            List<LogPosition> terms,
            LogPosition last,
            long timestampMillis) {
        return "incarnation "
                + incarnation
                + ", log from "
                + base
                + " to "
                + last
                + " with terms from "
                + terms
                + ", last timestamp "
                + timestampMillis;
    }

    public String summary() {
        return summary(
                id.incarnation(), index.base(), index.terms(), index.last(), lastTimestampMillis);
    }

    /** Returns why {@code next} may not follow {@code before}, or null if it may. */
    public static @Nullable String violation(HardState before, HardState next) {
        if (next.term() < before.term()) {
            return "the hard state's term would go from "
                    + before.term()
                    + " back to "
                    + next.term();
        }
        if (next.longestPromiseNanos() < before.longestPromiseNanos()) {
            return "the longest promise would go from "
                    + before.longestPromiseNanos()
                    + " ns down to "
                    + next.longestPromiseNanos()
                    + " ns";
        }
        if (next.term() == before.term()
                && before.vote() != null
                && !before.vote().equals(next.vote())) {
            return "the vote of term "
                    + next.term()
                    + " would change from "
                    + before.vote()
                    + " to "
                    + next.vote();
        }
        return null;
    }

    /** Returns why the log may not be truncated at the index, or null if it may. */
    public @Nullable String violation(long truncateFrom) {
        long last = index.last().index();
        return truncateFrom > index.base().index() && truncateFrom <= last
                ? null
                : "cannot truncate from "
                        + truncateFrom
                        + " in a log that holds "
                        + (index.base().index() + 1)
                        + " to "
                        + last;
    }

    /**
     * Returns why the log, which ends at {@code last}, may not take this base, or null if it may.
     * The log must contain the position, or be empty and end before it.
     */
    public @Nullable String violation(LogPosition last, LogPosition base) {
        LogPosition present = index.base();
        boolean holds = base.index() <= last.index() && index.holds(base);
        boolean isEmpty = last.equals(present) && base.index() > last.index();
        return holds || isEmpty
                ? null
                : "cannot move the base to "
                        + base
                        + " in a log that holds the entries after "
                        + present
                        + " up to "
                        + last;
    }

    /** Returns why a copy of the entry may not be written, or null if it may. */
    @Nullable String copyViolation(LogPosition copy) {
        return copy.index() > index.base().index() && index.holds(copy)
                ? null
                : "a copy of "
                        + copy
                        + " matches no entry in the log, which holds those after "
                        + index.base()
                        + " up to "
                        + index.last();
    }

    /** Returns why the entry may not follow {@code last}, or null if it may. */
    public static @Nullable String violation(
            LogPosition last, HardState hardState, long term, long index) {
        return violation(last.term(), last.index(), hardState, term, index);
    }

    static @Nullable String violation(
            long lastTerm, long lastIndex, HardState hardState, long term, long index) {
        if (index != lastIndex + 1) {
            return "entry "
                    + term
                    + ":"
                    + index
                    + " cannot follow "
                    + new LogPosition(lastTerm, lastIndex);
        }
        if (term < lastTerm) {
            return "entry "
                    + term
                    + ":"
                    + index
                    + " has an older term than its predecessor "
                    + new LogPosition(lastTerm, lastIndex);
        }
        if (term > hardState.term()) {
            // The term must be durable before its entries, or a restarted server could vote again
            // in that term. A log with entries but no hard state is therefore corrupt too.
            return "entry "
                    + term
                    + ":"
                    + index
                    + " has a later term than the hard state's, "
                    + hardState.term();
        }
        return null;
    }
}
