/** Reads and writes the backup format, for online backups and for the storage tool. */
@NullMarked
package dev.lockstep.raft.runtime.backup;

import org.jspecify.annotations.NullMarked;
