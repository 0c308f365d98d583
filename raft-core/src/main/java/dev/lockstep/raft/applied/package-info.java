/**
 * Replicated state other than the application's: client sessions, and the hashes that replicas
 * compare. It depends only on committed entries and is updated on the apply thread.
 */
@NullMarked
package dev.lockstep.raft.applied;

import org.jspecify.annotations.NullMarked;
