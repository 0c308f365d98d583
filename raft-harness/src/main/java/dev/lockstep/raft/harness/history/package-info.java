/** Describes the operations of a run, and stores them as newline-delimited JSON. */
@NullMarked
package dev.lockstep.raft.harness.history;

import org.jspecify.annotations.NullMarked;
