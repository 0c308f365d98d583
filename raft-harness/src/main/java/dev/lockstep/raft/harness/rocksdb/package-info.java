/** Runs the standard workloads on {@code raft-rocksdb}, with kills during snapshot transfers. */
@NullMarked
package dev.lockstep.raft.harness.rocksdb;

import org.jspecify.annotations.NullMarked;
