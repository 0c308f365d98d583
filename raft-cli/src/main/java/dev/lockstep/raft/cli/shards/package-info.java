/** The commands for shard sets. */
@NullMarked
package dev.lockstep.raft.cli.shards;

import org.jspecify.annotations.NullMarked;
