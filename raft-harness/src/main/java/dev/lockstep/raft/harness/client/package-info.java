/**
 * A Redis client that classifies command outcomes and reads node status. Runs on the calling
 * thread.
 */
@NullMarked
package dev.lockstep.raft.harness.client;

import org.jspecify.annotations.NullMarked;
