/** Selects groups, and runs one action on each of them. */
@NullMarked
package dev.lockstep.raft.cli.batch;

import org.jspecify.annotations.NullMarked;
