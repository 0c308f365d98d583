/**
 * Lists of log entries that share their other fields, so that each stage of a write works once per
 * run and not once per entry. Pure code. Other code sees them as ordinary lists.
 */
@NullMarked
package dev.lockstep.raft.run;

import org.jspecify.annotations.NullMarked;
