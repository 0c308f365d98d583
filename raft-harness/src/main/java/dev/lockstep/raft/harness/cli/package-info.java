/** The command line behind {@code raft-harness/run}. It is not part of the API. */
@NullMarked
package dev.lockstep.raft.harness.cli;

import org.jspecify.annotations.NullMarked;
