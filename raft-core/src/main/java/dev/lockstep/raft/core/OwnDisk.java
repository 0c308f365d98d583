package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.LogRoom;
import dev.lockstep.raft.model.WrittenLog;

/**
 * Tracks how much of the log is durable locally and whether the disk accepts more. Acknowledgements, votes and quorums rely on this rather than on the log in memory.
 */
final class OwnDisk {
    private final RaftCore core;

    /** The latest term that is on disk. */
    private long durableTerm;

    /**
     * The last index confirmed durable in this term; 0 until the term's first persist completes.
     */
    private long durableIndex;

    private LogRoom room = LogRoom.ENOUGH;
    private boolean withholdsEntries;

    OwnDisk(RaftCore core, long durableTerm) {
        this.core = core;
        this.durableTerm = durableTerm;
    }

    long durableIndex() {
        return durableIndex;
    }

    boolean termIsDurable() {
        return durableTerm == core.term();
    }

    /**
     * Returns the host's free-space status for the log.
     */
    LogRoom room() {
        return room;
    }

    /**
     * Returns whether the disk is too full for entries. Terms and votes can still be persisted.
     */
    boolean isFull() {
        return room == LogRoom.DISK_FULL;
    }

    /**
     * Returns whether storage rejected a write, so that entries are withheld until there is space.
     */
    boolean withholdsEntries() {
        return withholdsEntries;
    }

    /**
     * Returns the last position that this replica may claim to have: it is durable before any message that waits for the disk is sent. Later entries are treated as if lost in a restart.
     */
    LogPosition writableLast() {
        return withholdsEntries ? core.log.positionAt(core.log.givenIndex()) : core.log.last();
    }

    void persisted(PersistToken token) {
        durableTerm = Math.max(durableTerm, token.term());
        core.promises.durable(token.longestPromiseNanos());
        core.health.disk.answered(core.now());
        if (core.repair.durable(token.copies())) {
            core.behaviour().acknowledgeAgain();
        }
        if (token.term() == core.term() && core.log.holds(token.last())) {
            durableIndex = Math.max(durableIndex, token.last().index());
            core.evict();
        }
        core.behaviour().onDurable();
    }

    void roomChanged(LogRoom now) {
        room = now;
        core.health.diskFull(isFull());
        if (isFull() && core.behaviour() instanceof Leader) {
            core.behaviour().onUse(null, false); // it should transfer leadership
        }
        if (withholdsEntries && !isFull()) {
            withholdsEntries = false;
            core.behaviour().acknowledgeAgain();
        }
    }

    /**
     * Resubmits the state that storage rejected, and entries once there is space. Messages that depended on the write are dropped.
     */
    void refused(WrittenLog held) {
        roomChanged(LogRoom.DISK_FULL);
        withholdsEntries = true;
        core.log.resumeBehind(held);
        core.repair.copiesRefused();
        core.health.disk.forget();
        core.outbox.writeAgain(core.founding.held() != null);
        core.behaviour().acknowledgeAgain();
    }

    /**
     * Resets the durable index, which each term confirms again.
     */
    void newTerm() {
        durableIndex = 0;
    }

    void truncatedFrom(long index) {
        durableIndex = Math.min(durableIndex, index - 1);
    }
}
