/** Hosts that are configured as witnesses, and open the other hosts' groups by themselves. */
@NullMarked
package dev.lockstep.raft.runtime.witness;

import org.jspecify.annotations.NullMarked;
