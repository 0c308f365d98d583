package dev.lockstep.raft.core.event;

/** The reason why a core did not append a proposal. */
public enum Refusal {
    /** The replica does not lead in the proposal's term, or is handing leadership over. */
    NO_LEADER,
    OVERLOADED,
    DISK_FULL
}
