package dev.lockstep.raft.runtime.hash;

/** A state hasher that needs to know when its state machine has restored a snapshot. */
public interface RestoreObserver {
    /** Called on the apply thread, after all of the restore and before the next command. */
    void restored();
}
