/**
 * The in-memory state of each replica, the locations of its entries, and the records that encode
 * them. Built by recovery and then modified only by the log writer thread. Any thread may read
 * entries.
 */
@NullMarked
package dev.lockstep.raft.storage.index;

import org.jspecify.annotations.NullMarked;
