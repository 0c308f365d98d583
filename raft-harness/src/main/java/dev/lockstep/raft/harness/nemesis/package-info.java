/** The faults that the harness injects, and the seeded schedule that runs them. */
@NullMarked
package dev.lockstep.raft.harness.nemesis;

import org.jspecify.annotations.NullMarked;
