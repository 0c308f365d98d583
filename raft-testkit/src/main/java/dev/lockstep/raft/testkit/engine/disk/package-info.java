/**
 * Provides a simulated disk that loses unsynced data and fails on demand. It is confined to the
 * simulation's thread.
 */
@NullMarked
package dev.lockstep.raft.testkit.engine.disk;

import org.jspecify.annotations.NullMarked;
