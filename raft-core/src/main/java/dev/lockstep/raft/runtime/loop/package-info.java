/**
 * Event loops, their threads, stall detection and the dispatch of callbacks. These classes know
 * nothing about Raft. Any thread may submit work; each loop runs it on its own thread.
 */
@NullMarked
package dev.lockstep.raft.runtime.loop;

import org.jspecify.annotations.NullMarked;
