/** One adapter per system. Each runs with only that system's libraries on the class path. */
@NullMarked
package dev.lockstep.raft.benchmarks.replication.adapter;

import org.jspecify.annotations.NullMarked;
