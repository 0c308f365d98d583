/** Describes the latency of a simulated disk. */
@NullMarked
package dev.lockstep.raft.testkit.disk;

import org.jspecify.annotations.NullMarked;
