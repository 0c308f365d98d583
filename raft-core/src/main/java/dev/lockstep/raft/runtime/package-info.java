/**
 * Assembles a host: starts and stops its loops, routes transport and log events to the core loops,
 * and reports health. Entry points run on the caller's thread and post work to the loop that owns
 * it.
 *
 * <p>The sub-packages have an order, which {@code docs/internals/architecture.md} lists and the
 * build checks. None uses this package.
 */
@NullMarked
package dev.lockstep.raft.runtime;

import org.jspecify.annotations.NullMarked;
