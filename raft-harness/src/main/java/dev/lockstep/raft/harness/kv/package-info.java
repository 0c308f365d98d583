/** Connects the harness to the example key-value server. Requires Jedis. */
@NullMarked
package dev.lockstep.raft.harness.kv;

import org.jspecify.annotations.NullMarked;
