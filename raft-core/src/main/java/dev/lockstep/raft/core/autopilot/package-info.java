/** Decides on automatic membership changes from a leader's observations of its members. */
@NullMarked
package dev.lockstep.raft.core.autopilot;

import org.jspecify.annotations.NullMarked;
