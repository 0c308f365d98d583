/**
 * Provides checkers for the linearizability of client histories and for Raft's safety properties.
 * They run on the calling thread.
 */
@NullMarked
package dev.lockstep.raft.testkit.check;

import org.jspecify.annotations.NullMarked;
