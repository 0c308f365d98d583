/**
 * The log in memory, its configurations, and which entries are durable, corrupt, committed and
 * applied. Runs on the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.core.log;

import org.jspecify.annotations.NullMarked;
