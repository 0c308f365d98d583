package dev.lockstep.raft.runtime.request;

/**
 * Marks a state machine that applies keep-alives. Its apply thread does not call the application's
 * executor, which may block or run the callback itself.
 */
public interface KeepAliveMachine {}
