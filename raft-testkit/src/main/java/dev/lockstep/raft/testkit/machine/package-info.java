/** The base of the wrappers that the testkit puts around a state machine. */
@NullMarked
package dev.lockstep.raft.testkit.machine;

import org.jspecify.annotations.NullMarked;
