/**
 * Runs state machines: applies entries, runs queries, captures and restores state, and tracks
 * durable stores. The core loop submits work to a group's apply queue, which runs it in order on an
 * apply thread. {@code ProposalGate}, on the core loop, paces proposals to the state machine.
 */
@NullMarked
package dev.lockstep.raft.runtime.apply;

import org.jspecify.annotations.NullMarked;
