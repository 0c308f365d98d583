/**
 * Flow control for bulk data. These classes read no clock and do no I/O, so the simulated network
 * uses them too.
 */
@NullMarked
package dev.lockstep.raft.transport.netty.flow;

import org.jspecify.annotations.NullMarked;
