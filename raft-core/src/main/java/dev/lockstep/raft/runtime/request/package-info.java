/**
 * Tracks proposals and reads from submission to completion, including forwarding, retries and
 * deadlines. Tracking is confined to the group's core loop. Futures complete on an apply thread,
 * the completion loop or the application's executor.
 */
@NullMarked
package dev.lockstep.raft.runtime.request;

import org.jspecify.annotations.NullMarked;
