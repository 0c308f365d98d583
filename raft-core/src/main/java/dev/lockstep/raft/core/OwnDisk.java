package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.LogRoom;
import dev.lockstep.raft.model.WrittenLog;

/**
 * What this replica's disk has attested, and whether it takes more. What the replica counts as
 * held, for an acknowledgement, a vote or a majority, goes by this, not by the log in memory.
 */
final class OwnDisk {
    private final RaftCore core;

    /** The latest term that is on disk. */
    private long durableTerm;

    /**
     * The end of the log's part that is attested durable in this term; 0 until the term's first
     * token is back.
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

    /** What room this host has for its log. */
    LogRoom room() {
        return room;
    }

    /** Whether entries can be made durable here; terms and votes can while they can't. */
    boolean isFull() {
        return room == LogRoom.DISK_FULL;
    }

    /** Whether the disk has refused entries, so that it is given none until there is room. */
    boolean withholdsEntries() {
        return withholdsEntries;
    }

    /**
     * The end of what is durable, or will be before any message leaves that waits for the disk:
     * what this replica may claim to hold. Entries behind it are as good as lost in a restart.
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
            core.behaviour().onUse(null, false); // it should hand over
        }
        if (withholdsEntries && !isFull()) {
            withholdsEntries = false;
            core.behaviour().acknowledgeAgain();
        }
    }

    /**
     * It is given again what it lacks; entries not before there is room. What it should have kept
     * promises for is not said.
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

    /** Nothing of the log is attested in the new term yet. */
    void newTerm() {
        durableIndex = 0;
    }

    /** What was attested of a dropped suffix is no longer in the log. */
    void truncatedFrom(long index) {
        durableIndex = Math.min(durableIndex, index - 1);
    }
}
