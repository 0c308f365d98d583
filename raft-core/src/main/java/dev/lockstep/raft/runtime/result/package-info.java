/** Accounts for the results that a host holds, and decides when a session releases them. */
@NullMarked
package dev.lockstep.raft.runtime.result;

import org.jspecify.annotations.NullMarked;
