/**
 * Provides virtual time, and simulated clocks, processes and event loops. Only one thread runs at a
 * time.
 */
@NullMarked
package dev.lockstep.raft.testkit.engine;

import org.jspecify.annotations.NullMarked;
