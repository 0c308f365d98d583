/** The comparison of a replica's state with the others' after it has opened. */
@NullMarked
package dev.lockstep.raft.runtime.comparison;

import org.jspecify.annotations.NullMarked;
