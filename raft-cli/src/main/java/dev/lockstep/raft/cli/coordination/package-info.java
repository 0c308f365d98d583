/** The commands that inspect and change a coordination group. */
@NullMarked
package dev.lockstep.raft.cli.coordination;

import org.jspecify.annotations.NullMarked;
