/**
 * Whether a replica's disk and state machine let it serve, and the backoffs of elections and
 * transfers. An extension of Raft. Runs on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.health;

import org.jspecify.annotations.NullMarked;
