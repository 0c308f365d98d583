/**
 * Runs state machines: applies entries, runs queries, captures and restores state, and tracks
 * durable stores. The core loop submits this work to the group's apply queue, which runs it in
 * order on an apply thread.
 */
@NullMarked
package dev.lockstep.raft.runtime.apply;

import org.jspecify.annotations.NullMarked;
