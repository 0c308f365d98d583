/** Child processes and ports for the benchmarks. */
@NullMarked
package dev.lockstep.raft.benchmarks.process;

import org.jspecify.annotations.NullMarked;
