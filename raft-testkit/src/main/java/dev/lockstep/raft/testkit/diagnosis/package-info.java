/** Finds the cause of a failure by experiments on an application's state machine. */
@NullMarked
package dev.lockstep.raft.testkit.diagnosis;

import org.jspecify.annotations.NullMarked;
