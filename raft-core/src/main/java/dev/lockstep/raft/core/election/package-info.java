/** Voting, election timers and leadership transfer. Runs on the group's core loop. */
@NullMarked
package dev.lockstep.raft.core.election;

import org.jspecify.annotations.NullMarked;
