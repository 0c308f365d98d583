/** The interface, framing, quota pools and rights that all structures share. */
@NullMarked
package dev.lockstep.raft.coordination.state.structure;

import org.jspecify.annotations.NullMarked;
