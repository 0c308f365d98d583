/**
 * The leader's view of its followers: match indexes, flow control and liveness. Runs on the group's
 * core loop.
 */
@NullMarked
package dev.lockstep.raft.core.progress;

import org.jspecify.annotations.NullMarked;
