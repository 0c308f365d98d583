/** The asynchronous client of a coordination group. Not exported. */
@NullMarked
package dev.lockstep.raft.coordination.client;

import org.jspecify.annotations.NullMarked;
