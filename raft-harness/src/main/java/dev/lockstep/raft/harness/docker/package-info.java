/** The backend that runs nodes in containers. It needs Testcontainers on the class path. */
@NullMarked
package dev.lockstep.raft.harness.docker;

import org.jspecify.annotations.NullMarked;
