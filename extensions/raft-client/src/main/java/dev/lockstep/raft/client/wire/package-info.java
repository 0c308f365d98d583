/** The client protocol, and the networking that both of its ends share. */
@NullMarked
package dev.lockstep.raft.client.wire;

import org.jspecify.annotations.NullMarked;
