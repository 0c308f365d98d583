/** The comparison of locks and watches with Curator and Hazelcast. */
@NullMarked
package dev.lockstep.raft.benchmarks.coordination;

import org.jspecify.annotations.NullMarked;
