/**
 * Provides clusters for application tests through {@code @RaftClusterTest}. A real cluster runs on
 * its hosts' threads, a simulated one on the test's thread.
 */
@NullMarked
package dev.lockstep.raft.testkit.cluster;

import org.jspecify.annotations.NullMarked;
