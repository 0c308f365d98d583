/**
 * Accepts Redis connections, batches pipelined commands into proposals and reads, and drives key
 * expiry. Runs on the {@code redis} event loops.
 */
@NullMarked
package dev.lockstep.examples.kv.server;

import org.jspecify.annotations.NullMarked;
