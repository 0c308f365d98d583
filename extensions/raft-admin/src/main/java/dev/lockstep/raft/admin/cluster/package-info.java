/** Collects the reports of all nodes, and decides which failures the cluster tolerates. */
@NullMarked
package dev.lockstep.raft.admin.cluster;

import org.jspecify.annotations.NullMarked;
