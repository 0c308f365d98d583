/** The requests that the runtime sends to peers, their encoding, and their pending responses. */
@NullMarked
package dev.lockstep.raft.runtime.peer;

import org.jspecify.annotations.NullMarked;
