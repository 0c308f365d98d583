/**
 * The Raft protocol as a pure state machine, with no thread, clock, I/O, lock, logger or unseeded
 * randomness. This package dispatches events, on the group's core loop.
 *
 * <p>Each sub-package uses only those before it: {@code event}, {@code state}, {@code log}, {@code
 * progress}, {@code snapshot}, {@code replication}, {@code read}, {@code membership}, {@code
 * election}, {@code divergence}, {@code autopilot}, {@code role}. Section numbers refer to Ongaro's
 * dissertation.
 */
@NullMarked
package dev.lockstep.raft.core;

import org.jspecify.annotations.NullMarked;
