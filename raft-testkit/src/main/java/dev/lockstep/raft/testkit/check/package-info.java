/** Checks the linearizability of client histories, on the calling thread. */
@NullMarked
package dev.lockstep.raft.testkit.check;

import org.jspecify.annotations.NullMarked;
