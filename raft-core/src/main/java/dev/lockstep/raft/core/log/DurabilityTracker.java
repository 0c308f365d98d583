package dev.lockstep.raft.core.log;

import dev.lockstep.raft.core.event.LogRoom;
import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.core.state.TermState;
import dev.lockstep.raft.model.LogPosition;

/**
 * Tracks how much of the log is durable locally and whether the disk accepts more.
 * Acknowledgements, votes and quorums rely on this rather than on the log in memory.
 */
public final class DurabilityTracker {
    private final TermState terms;
    private final LogView log;

    /**
     * The last index confirmed durable in this term; 0 until the term's first persist completes.
     */
    private long durableIndex;

    private LogRoom space = LogRoom.ENOUGH;
    private boolean withholdsEntries;
    private boolean isStoreFull;

    /** How much more of the host's log this replica may take. */
    private long allowanceBytes = Long.MAX_VALUE;

    private boolean isNearShare;

    public DurabilityTracker(TermState terms, LogView log) {
        this.terms = terms;
        this.log = log;
    }

    public long durableIndex() {
        return durableIndex;
    }

    /** Returns whether the log is at its size limit, or this replica has used its share of it. */
    public boolean isAtLimit() {
        return space == LogRoom.AT_BOUND || isShareUsed();
    }

    /** Returns whether this replica is at that limit, or must compact soon to stay below it. */
    public boolean isNearLimit() {
        return isNearShare || isAtLimit();
    }

    public void nearShare(boolean now) {
        isNearShare = now;
    }

    public boolean isShareUsed() {
        return allowanceBytes <= 0;
    }

    public void allow(long bytes) {
        allowanceBytes = bytes;
    }

    /** Counts a new entry against the replica's share of the log. */
    public void appended(long bytes) {
        allowanceBytes -= bytes;
    }

    /** Returns whether the disk is too full for entries. Terms and votes can still be persisted. */
    public boolean isFull() {
        return space == LogRoom.DISK_FULL;
    }

    /**
     * Returns whether the log's disk or the state machine's is full. With a full store, a follower
     * still takes entries, so that the group keeps its quorum.
     */
    public boolean refusesProposals() {
        return isFull() || isStoreFull;
    }

    public void storeFull(boolean now) {
        isStoreFull = now;
    }

    /**
     * Returns whether storage refused a write, so that entries are withheld until there is space.
     */
    boolean withholdsEntries() {
        return withholdsEntries;
    }

    /**
     * Returns the last position that this replica may claim to have: it is durable before any
     * message that waits for the disk is sent. Later entries are treated as if lost in a restart.
     */
    public LogPosition writableLast() {
        return withholdsEntries ? log.positionAt(log.submittedIndex()) : log.last();
    }

    /** Returns the index of {@link #writableLast}. */
    public long writableIndex() {
        return withholdsEntries ? log.submittedIndex() : log.lastIndex();
    }

    /** Resets the durable index, which each term confirms again. */
    public void newTerm() {
        durableIndex = 0;
    }

    void truncatedFrom(long index) {
        durableIndex = Math.min(durableIndex, index - 1);
    }

    /** Records a completed persist, and returns whether its position is still valid. */
    public boolean persisted(PersistToken token) {
        if (token.term() == terms.current() && log.holds(token.last())) {
            durableIndex = Math.max(durableIndex, token.last().index());
            return true;
        }
        return false;
    }

    /** Records the free-space status, and returns whether withheld entries may now be written. */
    public boolean spaceChanged(LogRoom now) {
        space = now;
        if (withholdsEntries && !isFull()) {
            withholdsEntries = false;
            return true;
        }
        return false;
    }

    public void withholdEntries() {
        withholdsEntries = true;
    }
}
