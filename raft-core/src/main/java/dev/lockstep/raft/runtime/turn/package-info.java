/** The core loops, a group's turn on one of them, and the delivery of events to its core. */
@NullMarked
package dev.lockstep.raft.runtime.turn;

import org.jspecify.annotations.NullMarked;
