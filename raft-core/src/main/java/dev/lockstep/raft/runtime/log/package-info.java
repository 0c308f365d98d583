/**
 * Connects replicas to the shared Raft log. Group commit runs on the log loop. Holding messages
 * until a sync, and limiting the entry cache, run on the core loops.
 */
@NullMarked
package dev.lockstep.raft.runtime.log;

import org.jspecify.annotations.NullMarked;
