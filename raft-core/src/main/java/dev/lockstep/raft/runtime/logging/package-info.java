/** Creates the loggers of the runtime and the storage, and limits what they write. */
@NullMarked
package dev.lockstep.raft.runtime.logging;

import org.jspecify.annotations.NullMarked;
