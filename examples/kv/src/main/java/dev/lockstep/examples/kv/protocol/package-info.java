/**
 * Decodes Redis requests, maps failures to Redis errors and limits the memory of requests and
 * replies. Decoding runs on the connection's event loop; the memory budgets are shared by all
 * threads.
 */
@NullMarked
package dev.lockstep.examples.kv.protocol;

import org.jspecify.annotations.NullMarked;
