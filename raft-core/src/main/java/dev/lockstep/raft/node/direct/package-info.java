/** Lets Lockstep's own libraries bypass the callback thread of a client. */
@NullMarked
package dev.lockstep.raft.node.direct;

import org.jspecify.annotations.NullMarked;
