/** Buffers the events that a state machine publishes, and serves them to subscribers. */
@NullMarked
package dev.lockstep.raft.runtime.subscription;

import org.jspecify.annotations.NullMarked;
