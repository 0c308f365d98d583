/**
 * A proposal's way from admission to the log: queueing, order, validation, pacing and forwarding.
 */
@NullMarked
package dev.lockstep.raft.runtime.proposal;

import org.jspecify.annotations.NullMarked;
