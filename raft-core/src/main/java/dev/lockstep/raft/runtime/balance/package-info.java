/** Moving leadership off a host, to balance the leaders or to drain it. */
@NullMarked
package dev.lockstep.raft.runtime.balance;

import org.jspecify.annotations.NullMarked;
