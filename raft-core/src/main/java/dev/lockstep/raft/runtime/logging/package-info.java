/** Creates the loggers of the runtime and the storage. */
@NullMarked
package dev.lockstep.raft.runtime.logging;

import org.jspecify.annotations.NullMarked;
