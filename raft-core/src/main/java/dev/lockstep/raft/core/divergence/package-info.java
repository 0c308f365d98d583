/**
 * Compares state hashes and halts replicas that differ from the majority. Runs on the group's core
 * loop.
 */
@NullMarked
package dev.lockstep.raft.core.divergence;

import org.jspecify.annotations.NullMarked;
