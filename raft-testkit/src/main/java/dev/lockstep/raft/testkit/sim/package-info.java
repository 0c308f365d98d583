/** Provides a simulation's seeded random numbers, and describes its scheduling delays. */
@NullMarked
package dev.lockstep.raft.testkit.sim;

import org.jspecify.annotations.NullMarked;
