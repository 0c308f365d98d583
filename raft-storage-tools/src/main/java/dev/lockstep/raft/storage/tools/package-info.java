/**
 * The {@code lockstep-storage} command, which inspects, backs up and repairs the data directory of
 * a stopped host. Commands run on the main thread. See {@code docs/operations/backup-recovery.md}
 * for the procedures.
 */
@NullMarked
package dev.lockstep.raft.storage.tools;

import org.jspecify.annotations.NullMarked;
