/** Describes the latency and faults of a simulated network. */
@NullMarked
package dev.lockstep.raft.testkit.net;

import org.jspecify.annotations.NullMarked;
