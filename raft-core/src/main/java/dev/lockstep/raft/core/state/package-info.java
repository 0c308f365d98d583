/**
 * State that all parts of the protocol share: time, term and vote, the known leader and pending
 * effects. Runs on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.state;

import org.jspecify.annotations.NullMarked;
