/** Compares the nodes, and merges their findings into one list for the cluster. */
@NullMarked
package dev.lockstep.raft.admin.doctor;

import org.jspecify.annotations.NullMarked;
