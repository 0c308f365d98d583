/**
 * The inputs and outputs of the protocol: the runtime passes events in and carries out the effects
 * that come back. These values are created and consumed on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.event;

import org.jspecify.annotations.NullMarked;
