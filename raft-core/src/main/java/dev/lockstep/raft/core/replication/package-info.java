/**
 * Moves entries between replicas: appends, and the repair of corrupt entries. Runs on the group's
 * core loop.
 */
@NullMarked
package dev.lockstep.raft.core.replication;

import org.jspecify.annotations.NullMarked;
