package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.message.Standing;

/** How far a replica has come in showing that its state is right, since it opened. */
public enum ComparisonPhase {
    /** The state depends on no command yet, or has no hash. */
    OPENED(Standing.PENDING),
    /** The replica applies what was committed before it opened. */
    REPLAYING(Standing.PENDING),
    /** It hashes its replay at the index of the hash that it recorded before the restart. */
    CHECKING(Standing.PENDING),
    /** It has caught up, and waits for the leader's verdict. */
    COMPARING(Standing.PENDING),
    /** It leads and answers without a verdict, because no other replica can take over. */
    LEADING(Standing.PENDING),
    UNCOMPARED(Standing.UNCOMPARED),
    CLEARED(Standing.CLEARED),
    DIFFERS(Standing.DIFFERS);

    private final Standing standing;

    ComparisonPhase(Standing standing) {
        this.standing = standing;
    }

    /** Returns what the other replicas learn of the phase. */
    public Standing standing() {
        return standing;
    }

    /** Returns whether reads, results and events wait for a later phase. */
    public boolean withholds() {
        return this == REPLAYING || this == CHECKING || this == COMPARING;
    }

    /** Returns whether the replica may be ready. */
    public boolean hasPassed() {
        return this == UNCOMPARED || this == CLEARED;
    }

    /** Returns whether a replica may go from this phase to another. */
    public boolean mayPrecede(ComparisonPhase next) {
        return switch (this) {
            case OPENED, REPLAYING -> next != UNCOMPARED; // only a verdict says that
            case CHECKING -> next != UNCOMPARED && next != LEADING;
            case COMPARING -> next != REPLAYING && next != OPENED;
            case LEADING -> true;
            case UNCOMPARED -> next.standing != Standing.PENDING;
            case CLEARED -> next == CLEARED || next == DIFFERS;
            // A rollback lets it start again, but the absence of the others clears nothing.
            case DIFFERS -> next != UNCOMPARED;
        };
    }
}
