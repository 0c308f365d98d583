/** Jepsen-style tests of real clusters. Start with {@link dev.lockstep.raft.harness.Harness}. */
@NullMarked
package dev.lockstep.raft.harness;

import org.jspecify.annotations.NullMarked;
