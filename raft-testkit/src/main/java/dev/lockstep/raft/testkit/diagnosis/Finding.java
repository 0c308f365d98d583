package dev.lockstep.raft.testkit.diagnosis;

import org.jspecify.annotations.Nullable;

/**
 * A bug in a state machine.
 *
 * @param text the cause on the first line, followed by the evidence
 * @param thrown the state machine's exception, if it threw one
 */
public record Finding(String text, @Nullable Throwable thrown) {}
