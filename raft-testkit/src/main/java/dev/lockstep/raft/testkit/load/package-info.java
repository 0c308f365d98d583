/**
 * Simulates clusters with large state, large commands, slow links and slow state machines, and
 * checks their quality of service.
 */
@NullMarked
package dev.lockstep.raft.testkit.load;

import org.jspecify.annotations.NullMarked;
