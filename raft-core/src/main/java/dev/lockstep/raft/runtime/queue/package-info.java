/** The queues and threads that run state machines, and estimates of their load. */
@NullMarked
package dev.lockstep.raft.runtime.queue;

import org.jspecify.annotations.NullMarked;
