/**
 * Membership changes and learner promotion. A promotion waits for a comparison of {@code
 * divergence}. Runs on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.membership;

import org.jspecify.annotations.NullMarked;
