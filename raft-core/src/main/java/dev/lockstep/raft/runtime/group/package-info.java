/** The callers' entry points to a group, and its lifecycle from opening to closing. */
@NullMarked
package dev.lockstep.raft.runtime.group;

import org.jspecify.annotations.NullMarked;
