/** The {@code lockstep} command, a client of the admin API. */
@NullMarked
package dev.lockstep.raft.cli;

import org.jspecify.annotations.NullMarked;
