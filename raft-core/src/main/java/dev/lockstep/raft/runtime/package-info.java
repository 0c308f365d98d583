/**
 * Assembles a host: starts and stops its loops, opens and removes groups, routes transport and log
 * events to the core loops, and reports health. Entry points run on the caller's thread and post
 * work to the loop that owns it.
 *
 * <p>Each sub-package uses only those before it: {@code loop}, {@code monitor}, {@code log}, {@code
 * request}, {@code admin}, {@code apply}, {@code snapshot}, {@code replica}. None uses this
 * package.
 */
@NullMarked
package dev.lockstep.raft.runtime;

import org.jspecify.annotations.NullMarked;
