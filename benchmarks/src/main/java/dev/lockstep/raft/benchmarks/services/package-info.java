/** Compares what whole services cost on several versions. */
@NullMarked
package dev.lockstep.raft.benchmarks.services;

import org.jspecify.annotations.NullMarked;
