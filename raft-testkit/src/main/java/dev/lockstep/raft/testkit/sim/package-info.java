/**
 * Provides virtual time, seeded random numbers, and simulated clocks, processes and event loops.
 * Only one thread runs at a time.
 */
@NullMarked
package dev.lockstep.raft.testkit.sim;

import org.jspecify.annotations.NullMarked;
