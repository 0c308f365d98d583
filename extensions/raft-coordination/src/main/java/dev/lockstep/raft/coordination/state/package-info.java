/** The replicated state of a coordination group, and its formats. Not exported. */
@NullMarked
package dev.lockstep.raft.coordination.state;

import org.jspecify.annotations.NullMarked;
