/** Sorted collections whose successive versions share structure. */
@NullMarked
package dev.lockstep.raft.coordination.tree;

import org.jspecify.annotations.NullMarked;
