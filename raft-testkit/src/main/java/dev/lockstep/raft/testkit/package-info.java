/**
 * Provides deterministic simulation of a cluster: fault plans, client workloads and end-of-run
 * checks. A simulation runs on the calling thread in virtual time; start with {@link
 * dev.lockstep.raft.testkit.RaftSimulation}.
 */
@NullMarked
package dev.lockstep.raft.testkit;

import org.jspecify.annotations.NullMarked;
