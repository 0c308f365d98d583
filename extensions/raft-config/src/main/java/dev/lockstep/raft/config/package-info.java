/** Loads a host's configuration. Start at {@link dev.lockstep.raft.config.HostConfig}. */
@NullMarked
package dev.lockstep.raft.config;

import org.jspecify.annotations.NullMarked;
