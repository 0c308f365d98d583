/**
 * Membership changes, learner promotion, and replicas that are not members. Runs on the group's
 * core loop.
 */
@NullMarked
package dev.lockstep.raft.core.membership;

import org.jspecify.annotations.NullMarked;
