/**
 * A fixed number of Raft groups on a changing set of hosts, called by key. Start with {@code
 * Shards} on a host, and with {@code ShardClient} in another process.
 *
 * @since 0.6
 */
@NullMarked
package dev.lockstep.raft.shards;

import org.jspecify.annotations.NullMarked;
