/** Scheduled backups of a host's groups to a directory, with retention. */
@NullMarked
package dev.lockstep.raft.backup;

import org.jspecify.annotations.NullMarked;
