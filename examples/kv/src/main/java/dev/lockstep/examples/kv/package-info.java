/**
 * A replicated key-value server that uses the Redis protocol. This package owns the entry point,
 * the configuration and the node's lifecycle. It runs on the main thread and the shutdown hook.
 */
@NullMarked
package dev.lockstep.examples.kv;

import org.jspecify.annotations.NullMarked;
