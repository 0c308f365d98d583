/** Keeps snapshots on a volume of their own, and checks that the volume belongs to the log. */
@NullMarked
package dev.lockstep.raft.storage.volume;

import org.jspecify.annotations.NullMarked;
