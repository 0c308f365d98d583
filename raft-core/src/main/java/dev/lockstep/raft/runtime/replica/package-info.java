/**
 * Drives the cores: the core loop, each replica's events, effects and lifecycle, admission control
 * and quiescence. A replica is confined to its core loop. The handle classes are the thread-safe
 * entry points.
 */
@NullMarked
package dev.lockstep.raft.runtime.replica;

import org.jspecify.annotations.NullMarked;
