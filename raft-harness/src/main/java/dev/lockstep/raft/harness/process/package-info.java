/** The backend that runs nodes as local processes, with a TCP proxy for each link. */
@NullMarked
package dev.lockstep.raft.harness.process;

import org.jspecify.annotations.NullMarked;
