/**
 * The futures and completions of calls, and the reads in flight. Futures complete on an apply
 * thread, the completion loop or the application's executor.
 */
@NullMarked
package dev.lockstep.raft.runtime.request;

import org.jspecify.annotations.NullMarked;
