/** Runs the application's callbacks, so that one that blocks does not stop the others. */
@NullMarked
package dev.lockstep.raft.coordination.client.callback;

import org.jspecify.annotations.NullMarked;
