/**
 * The Raft protocol as a pure state machine, with no thread, clock, I/O, lock, logger or unseeded
 * randomness. This package dispatches events, on the group's core loop.
 *
 * <p>Each sub-package uses only those before it: {@code event}, {@code state}, {@code health},
 * {@code log}, {@code progress}, {@code snapshot}, {@code witness}, {@code replication}, {@code
 * read}, {@code divergence}, {@code membership}, {@code history}, {@code election}, {@code
 * placement}, {@code autopilot}, {@code role}. Section numbers refer to Ongaro's dissertation.
 */
@NullMarked
package dev.lockstep.raft.core;

import org.jspecify.annotations.NullMarked;
