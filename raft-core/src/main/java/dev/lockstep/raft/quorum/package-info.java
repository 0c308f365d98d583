/**
 * Quorum arithmetic: majorities, joint quorums and vote tallies. Pure code that runs on the
 * caller's thread.
 */
@NullMarked
package dev.lockstep.raft.quorum;

import org.jspecify.annotations.NullMarked;
