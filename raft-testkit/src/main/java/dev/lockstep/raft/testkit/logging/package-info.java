/** Keeps the log output of simulated hosts out of test output. */
@NullMarked
package dev.lockstep.raft.testkit.logging;

import org.jspecify.annotations.NullMarked;
