/** Provides a simulated network and its transports. It is confined to the simulation's thread. */
@NullMarked
package dev.lockstep.raft.testkit.engine.net;

import org.jspecify.annotations.NullMarked;
