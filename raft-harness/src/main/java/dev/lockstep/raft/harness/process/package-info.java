/**
 * Starts, kills, pauses and restarts server processes, and injects system call faults. Runs on the
 * test thread.
 */
@NullMarked
package dev.lockstep.raft.harness.process;

import org.jspecify.annotations.NullMarked;
