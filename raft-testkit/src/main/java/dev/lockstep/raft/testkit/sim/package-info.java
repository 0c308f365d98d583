/**
 * Provides virtual time, seeded random numbers, and simulated clocks, processes and event loops.
 * All run on the one thread that drives the simulation.
 */
@NullMarked
package dev.lockstep.raft.testkit.sim;

import org.jspecify.annotations.NullMarked;
