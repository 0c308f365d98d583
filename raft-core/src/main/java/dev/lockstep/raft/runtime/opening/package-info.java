/** Opening, joining and removing a host's groups, with their threads and options. */
@NullMarked
package dev.lockstep.raft.runtime.opening;

import org.jspecify.annotations.NullMarked;
