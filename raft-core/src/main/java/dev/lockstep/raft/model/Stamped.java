package dev.lockstep.raft.model;

/**
 * A state machine response with its log index. A later read with {@code
 * ReadLevel.sequential(index)} sees a state at least as recent, on any replica.
 *
 * @param index for a command, the index of its entry; for a read, the last index applied before the
 *     query ran
 * @param answer the state machine's response
 */
public record Stamped(long index, Payload answer) {}
