/**
 * Provides a simulated network, its transports and its faults. It is confined to the simulation's
 * thread.
 */
@NullMarked
package dev.lockstep.raft.testkit.net;

import org.jspecify.annotations.NullMarked;
