/**
 * Tracks administrative requests: membership changes, leadership transfers, copy counts, and waits
 * for a leader or voter. Confined to the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.runtime.admin;

import org.jspecify.annotations.NullMarked;
