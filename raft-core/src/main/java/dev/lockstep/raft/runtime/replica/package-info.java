/**
 * A replica and its parts, which turn messages and requests into events, and run the core's
 * effects. Start with {@link dev.lockstep.raft.runtime.replica.Replica#drain}. All is confined to
 * the group's core loop.
 */
@NullMarked
package dev.lockstep.raft.runtime.replica;

import org.jspecify.annotations.NullMarked;
