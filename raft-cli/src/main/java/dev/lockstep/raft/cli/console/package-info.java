/** Prints results and progress, and ends a command with an exit code. */
@NullMarked
package dev.lockstep.raft.cli.console;

import org.jspecify.annotations.NullMarked;
