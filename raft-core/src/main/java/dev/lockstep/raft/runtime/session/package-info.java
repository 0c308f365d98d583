/** The client side of sessions on a member: numbering, keep-alives and closing. */
@NullMarked
package dev.lockstep.raft.runtime.session;

import org.jspecify.annotations.NullMarked;
